//! Loads crypto-config.yaml, configtx.yaml, network.yaml and values.yaml, and applies the command
//! line. Finds the problems of all files in one run.

use crate::configtx::{ConfigTx, locate_capabilities};
use crate::crypto_config::CryptoConfig;
use crate::network_file::{ChannelEntry, NetworkFile};
use crate::network_overrides::{NetworkOverrides, NetworkValues};
use crate::pivt::UnsupportedKey;
use crate::values::{self, Sources, Values};
use crate::{
    ConfigTxFile, Inputs, NetworkInput, Project, SetOption, allow, find, org_names, pivt, unread,
};
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop};
use fabkube_fs::UserPath;
use fabkube_yaml::{
    Dialect, KeyMatching, OnUnknownKey, Rules, SetKind, Spanned, Typing, YamlContent, YamlNode,
};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The rules for crypto-config.yaml, where an unknown key is only a warning: cryptogen ignores it.
const LENIENT_RULES: Rules = Rules {
    on_unknown_key: OnUnknownKey::Warn,
    dialect: Dialect::GoYamlV2,
    ..Rules::STRICT
};
/// The rules for network.yaml. It can contain any Helm value of PIVT, so an unknown key is only an
/// error where ignoring it could deploy a chaincode with a weaker policy, or give a peer a ledger
/// that it must not have. A typo of a known key stops deployments.
const NETWORK_FILE_RULES: Rules = Rules {
    on_unknown_key: OnUnknownKey::ErrorWithin(&[
        "chaincodes",
        "collections",
        "policy",
        "endorsementPolicy",
        "signaturePolicy",
        "channels.peers",
        "channels.nodes",
    ]),
    help_by_unknown_key: &[
        (
            "nodes peers",
            "remove it: all peers of an organization join its channels and get its chaincodes; \
             `orgs` selects the organizations",
        ),
        (
            "policy endorsementPolicy signaturePolicy",
            "write `policy: RULE` beside the `name` of the chaincode; in a collection, write \
             `endorsementPolicy: {signaturePolicy: RULE}`",
        ),
    ],
    ..LENIENT_RULES
};
/// The rules for configtx.yaml. configtxgen rejects unknown keys, ignores the case of keys, and
/// converts between numbers and text.
const CONFIGTXGEN_RULES: Rules = Rules {
    key_matching: KeyMatching::AnyCase,
    on_unknown_key: OnUnknownKey::Error,
    typing: Typing::Weak,
    dialect: Dialect::GoYamlV2,
    examples: &[],
    help_by_unknown_key: &[],
};

/// Loads all files of the project, or reports all problems with them.
pub fn load(project: &Project, problems: &mut Problems) -> Result<Inputs, Stop> {
    let LoadedValues {
        values,
        sources,
        network_overrides,
        unsupported_keys,
    } = merge_values(project, problems)?;
    let version_in_values = values
        .as_ref()
        .map(|values| values.settings.fabric.version.as_str());
    let fabric_version = project.fabric_version.as_deref().or(version_in_values);

    // Find the crypto-config files before configtx.yaml, to stop early if the project turns out
    // to be in a subfolder.
    let crypto_config_files = find::crypto_config_files(project, problems)?;
    let configtx_tree = load_configtx_tree(project, problems)?;
    let dialect = fabric_yaml_dialect(
        fabric_version.unwrap_or_default(),
        configtx_tree.as_ref().map(|configtx| &configtx.tree),
    );

    find::check_crypto_dir(project, problems);
    unread::report_unread_files(project, &crypto_config_files, problems);
    let crypto_config_place = crypto_config_files
        .first()
        .map_or_else(Place::default, |file| Place::file(file));
    let crypto_config = load_crypto_config(project, &crypto_config_files, dialect, problems)?;
    let configtx = configtx_tree.and_then(|tree| read_configtx(project, tree, dialect, problems));
    let network = load_network(project, network_overrides, unsupported_keys, problems)?;

    problems.stop_on_errors()?;
    let mut values = values.ok_or(Stop::Reported)?;
    let configtx_content = configtx.as_ref().map(|file| &file.content);
    org_names::replace_aliases_with_domains(
        &mut values,
        &sources,
        &crypto_config,
        configtx_content,
    )?;
    let lists_channels = network
        .as_ref()
        .is_some_and(|file| !file.content.network.channels.is_empty());
    Ok(Inputs {
        stored_channels: if lists_channels {
            BTreeMap::new()
        } else {
            find::stored_channels(project)
        },
        crypto_config,
        crypto_config_place,
        configtx,
        network,
        values,
        stored_node_dirs: find::stored_node_dirs(project),
        shared_files: project.files_shared_with_other_environments(),
        namespace: project.namespace.clone(),
        fabric_version: project.fabric_version.clone(),
        address_form: project.address_form,
    })
}

/// The YAML dialect of Fabric's files: Fabric 3 uses a newer version of Go's YAML library. Without
/// a Fabric version, the capability `V3_0` indicates Fabric 3.
fn fabric_yaml_dialect(version: &str, configtx: Option<&YamlNode>) -> Dialect {
    let major = version
        .trim_start_matches('v')
        .split('.')
        .next()
        .and_then(|major| major.parse::<u32>().ok());
    match (major, configtx) {
        (Some(major), _) if major >= 3 => Dialect::GoYamlV4,
        (None, Some(tree)) if mentions_key(tree, "V3_0") => Dialect::GoYamlV4,
        _ => Dialect::GoYamlV2,
    }
}

fn mentions_key(node: &YamlNode, key: &str) -> bool {
    match &node.content {
        YamlContent::Mapping(pairs) => pairs
            .iter()
            .any(|(name, value)| name.text() == Some(key) || mentions_key(value, key)),
        YamlContent::Sequence(items) => items.iter().any(|item| mentions_key(item, key)),
        YamlContent::Scalar(_) => false,
    }
}

fn load_crypto_config(
    project: &Project,
    files: &[PathBuf],
    dialect: Dialect,
    problems: &mut Problems,
) -> Result<CryptoConfig, Stop> {
    let mut merged_config = CryptoConfig::default();
    for file in files {
        let Some(bytes) = fabkube_fs::named::read(&project.user_path(file))? else {
            problems.push(Problem::not_found(file).help(
                "for a new network, create the files with `fabkube init`; if your files are \
                     in another folder, add `-C DIR`",
            ));
            continue;
        };
        let Some(tree) = parse_fabric_file(project, file, &bytes, problems) else {
            continue;
        };

        // cryptogen decodes into structs, where yaml.v2 applies `<<` differently than in maps.
        let merge_dialect = if dialect == Dialect::GoYamlV2 {
            Dialect::GoYamlV2Structs
        } else {
            dialect
        };
        let tree = tree.apply_merges(merge_dialect, problems);
        let rules = Rules {
            dialect,
            ..LENIENT_RULES
        };
        if let Some(file_config) = fabkube_yaml::read::<CryptoConfig>(&tree, rules, problems) {
            append_orgs(&mut merged_config, file_config);
        }
    }
    Ok(merged_config)
}

fn append_orgs(target: &mut CryptoConfig, source: CryptoConfig) {
    let CryptoConfig {
        orderer_orgs,
        peer_orgs,
        external_peer_orgs,
        external_orderer_orgs,
    } = source;
    target.orderer_orgs.extend(orderer_orgs);
    target.peer_orgs.extend(peer_orgs);
    target.external_peer_orgs.extend(external_peer_orgs);
    target.external_orderer_orgs.extend(external_orderer_orgs);
}

/// configtx.yaml, before the YAML dialect is known.
struct ConfigTxTree {
    tree: YamlNode,
    file: PathBuf,
}

fn load_configtx_tree(
    project: &Project,
    problems: &mut Problems,
) -> Result<Option<ConfigTxTree>, Stop> {
    for file in project.configtx_candidates() {
        if let Some(bytes) = fabkube_fs::named::read(&project.user_path(&file))? {
            return Ok(parse_fabric_file(project, &file, &bytes, problems)
                .map(|tree| ConfigTxTree { tree, file }));
        }
    }
    if let Some(requested_file) = &project.explicit_configtx_file {
        // A requested file is the only candidate, so the loop has not found it.
        report_missing_file(requested_file, problems);
        return Ok(None);
    }

    let Some(file) = find::configtx_in_subfolders(project, problems) else {
        return Ok(None);
    };
    let tree = fabkube_fs::named::read(&project.user_path(&file))?
        .and_then(|bytes| parse_fabric_file(project, &file, &bytes, problems));
    Ok(tree.map(|tree| ConfigTxTree { tree, file }))
}

fn read_configtx(
    project: &Project,
    ConfigTxTree { tree, file }: ConfigTxTree,
    dialect: Dialect,
    problems: &mut Problems,
) -> Option<ConfigTxFile> {
    let rules = Rules {
        dialect,
        ..CONFIGTXGEN_RULES
    };
    let mut merged_tree = tree.apply_merges(dialect, problems);
    locate_capabilities(&mut merged_tree);
    let content: ConfigTx = fabkube_yaml::read(&merged_tree, rules, problems)?;
    Some(ConfigTxFile {
        content,
        dir: project.base_dir_of(&file),
        file,
        project: project.clone(),
    })
}

/// Loads network.yaml with its overrides. Also reports the `unsupported_keys` of the values, because
/// that file decides whether they are errors.
fn load_network(
    project: &Project,
    overrides: NetworkOverrides,
    mut unsupported_keys: Vec<UnsupportedKey>,
    problems: &mut Problems,
) -> Result<Option<NetworkInput>, Stop> {
    let file = project.network_file();
    let bytes = fabkube_fs::named::read(&project.user_path(&file))?;
    let file_exists = bytes.is_some();
    if !file_exists && let Some(requested_file) = &project.explicit_network_file {
        report_missing_file(requested_file, problems);
    }
    let has_network_settings = file_exists || !overrides.is_empty();

    let mut tree = YamlNode::empty_map(Place::file(&file));
    if let Some(bytes) = bytes {
        let file_tree = decode_with_excerpts(project, &file, &bytes, problems)
            .and_then(|text| fabkube_yaml::parse(&file, &text, problems));
        let Some(file_tree) = file_tree else {
            return Ok(None);
        };
        tree.overlay(apply_network_merges(file_tree, problems));
        remove_extension_keys(&mut tree);
        pivt::remove_unsupported_keys(&mut tree, &mut unsupported_keys, problems);
    }

    let base_dir = project.user_path(project.base_dir_of(&file));
    overrides.apply(&mut tree, &base_dir, problems)?;
    // The overrides may have added unsupported PIVT keys of their own.
    pivt::remove_unsupported_keys(&mut tree, &mut unsupported_keys, problems);
    pivt::report_unsupported_keys(unsupported_keys, &tree, problems);

    let mut content: NetworkFile =
        fabkube_yaml::read(&tree, NETWORK_FILE_RULES, problems).unwrap_or_default();
    if let Some(channel) = channel_from_options(project) {
        // `--channel` with `--profile` replaces all channels, including the system channel.
        content.network.genesis_profile = None;
        content.network.channels = vec![channel];
    } else if !has_network_settings {
        return Ok(None);
    }
    Ok(Some(NetworkInput::new(content, base_dir, project)))
}

/// Applies the merges of network.yaml as Helm does for PIVT, except in chaincodes: there, neither a
/// duplicate key nor `<<` may override a policy.
pub(crate) fn apply_network_merges(mut tree: YamlNode, problems: &mut Problems) -> YamlNode {
    if let Some(network) = tree.get_mut("network")
        && let Some(chaincodes) = network.get_mut("chaincodes")
    {
        *chaincodes = chaincodes.clone().apply_merges(Dialect::Strict, problems);
    }
    tree.apply_merges(Dialect::GoYamlV2, problems)
}

/// The channel of `--channel` and `--profile`, which replaces the channels of the file.
fn channel_from_options(project: &Project) -> Option<Spanned<ChannelEntry>> {
    let channel_options = project.channel.as_ref()?;
    let profile = channel_options.profile.as_ref()?;
    let spanned_option = |option_name: &str, value: &str| {
        Spanned::new(
            value.to_owned(),
            Place::cli_option(&format!("{option_name} {value}")),
        )
    };

    let name = spanned_option("--channel", &channel_options.name);
    let place = name.place.clone();
    let entry = ChannelEntry {
        name,
        profile: Some(spanned_option("--profile", profile)),
        ..ChannelEntry::default()
    };
    Some(Spanned::new(entry, place))
}

/// Removes the top-level keys that begin with `x-`. As in Docker Compose, they only hold anchors.
fn remove_extension_keys(tree: &mut YamlNode) {
    if let YamlContent::Mapping(entries) = &mut tree.content {
        entries.retain(|(key, _)| !key.text().is_some_and(|name| name.starts_with("x-")));
    }
}

/// Loads only the project's values, for commands that need no network. Reports wrong values, and
/// fails if no settings can be read.
pub fn load_values(project: &Project, problems: &mut Problems) -> Result<Values, Stop> {
    merge_values(project, problems)?
        .values
        .ok_or(Stop::Reported)
}

struct LoadedValues {
    values: Option<Values>,
    sources: Sources,
    network_overrides: NetworkOverrides,
    /// The keys of other Helm charts, which have been removed, but not reported.
    unsupported_keys: Vec<UnsupportedKey>,
}

/// Merges the values, and applies their `allow` to `problems`, including those of the values.
fn merge_values(project: &Project, problems: &mut Problems) -> Result<LoadedValues, Stop> {
    let mut values_problems = Problems::new();
    let result = read_and_merge_values(project, &mut values_problems);
    let values = result
        .as_ref()
        .ok()
        .and_then(|loaded| loaded.values.as_ref());
    let codes = values.map(|values| allow::parse(values, &mut values_problems));
    problems.set_allowed_by_values(codes.unwrap_or_default());
    problems.append(values_problems);
    result
}

fn read_and_merge_values(project: &Project, problems: &mut Problems) -> Result<LoadedValues, Stop> {
    let mut network_overrides = NetworkOverrides::default();
    let mut unsupported_keys = Vec::new();
    let mut sources = Sources {
        place: Place::file(&project.environment_path("values.yaml")),
        files: read_values_files(
            project,
            &mut network_overrides,
            &mut unsupported_keys,
            problems,
        )?,
        assignments: Vec::new(),
    };

    let mut assignments = Vec::new();
    for option in &project.set_options {
        assignments.extend(assignments_of_option(project, option, problems)?);
    }
    fabkube_yaml::check_list_sizes(&assignments)?;
    (network_overrides.assignments, sources.assignments) = assignments
        .into_iter()
        .partition(|assignment| pivt::is_network_key(&assignment.path));

    // Fabric's files have the other names of orgs, but reading those files needs these values.
    Ok(LoadedValues {
        values: sources.merge(&|_| None, &mut unsupported_keys, problems)?,
        sources,
        network_overrides,
        unsupported_keys,
    })
}

/// Reads the project's values files, and then those that the user names with `-f`. Moves their
/// keys of network.yaml to `network_overrides`.
fn read_values_files(
    project: &Project,
    network_overrides: &mut NetworkOverrides,
    unsupported_keys: &mut Vec<UnsupportedKey>,
    problems: &mut Problems,
) -> Result<Vec<YamlNode>, Stop> {
    let optional_files = project.default_values_files();
    let requested_files = &project.extra_values_files;
    let mut trees = Vec::new();
    let mut patch_files = Vec::new();

    for file in optional_files.iter().chain(requested_files) {
        let bytes = match project.piped_values.get(file) {
            Some(bytes) => Some(bytes.clone()),
            None => fabkube_fs::named::read(&project.user_path(file))?,
        };
        let Some(bytes) = bytes else {
            let is_optional = optional_files.contains(file);
            if !is_optional {
                report_missing_file(file, problems);
            }
            continue;
        };

        let display_path = if file.as_os_str() == "-" {
            Path::new("stdin")
        } else {
            file.as_path()
        };
        let Some(file_tree) = fabkube_yaml::parse_bytes(display_path, &bytes, problems) else {
            continue;
        };
        if requested_files.contains(file)
            && let Some(problem) = fabric_file_as_values_problem(display_path, &file_tree)
        {
            problems.push(problem);
            continue;
        }

        let mut file_tree = file_tree.apply_merges(Dialect::Strict, problems);
        remove_extension_keys(&mut file_tree);
        remove_repeated_patches(&mut file_tree, project.user_path(file), &mut patch_files);
        pivt::remove_unsupported_keys(&mut file_tree, unsupported_keys, problems);
        network_overrides.files.push(NetworkValues {
            tree: pivt::take_network_keys(&mut file_tree),
            is_shared_by_environments: *file == project.shared_path("values.yaml"),
        });

        match &file_tree.content {
            YamlContent::Mapping(_) => trees.push(file_tree),
            // Only a mapping can be merged, so let `check` report the wrong type.
            YamlContent::Scalar(_) | YamlContent::Sequence(_) => {
                values::check(&file_tree, problems);
            }
        }
    }
    Ok(trees)
}

/// Removes the patches of a file that is read again, as with `-f values.yaml`. `patch_files`
/// collects the files whose patches apply so far.
fn remove_repeated_patches(tree: &mut YamlNode, file: UserPath, patch_files: &mut Vec<UserPath>) {
    let Some(patches) = tree.get_mut("patches") else {
        return;
    };
    if patches.is_null() {
        patch_files.clear();
    } else if patch_files
        .iter()
        .any(|earlier| fabkube_fs::named::is_same_file(earlier, &file))
    {
        patches.content = YamlContent::Sequence(Vec::new());
    } else {
        patch_files.push(file);
    }
}

/// The problem of one of Fabric's files after `-f`, which is how PIVT's charts get them.
fn fabric_file_as_values_problem(file: &Path, tree: &YamlNode) -> Option<Problem> {
    let has_key = |key| tree.get(key).is_some();
    let file_kind = if has_key("PeerOrgs") || has_key("OrdererOrgs") {
        "crypto-config"
    } else if has_key("Profiles") {
        "configtx"
    } else {
        return None;
    };

    let message = format!("`-f` takes settings, but this is Fabric's {file_kind}.yaml");
    let help = format!(
        "remove this `-f`, because fabkube finds {file_kind}.yaml in the project; to use another \
         file, write `--{file_kind} FILE`"
    );
    Some(
        Problem::new(Code::UnknownKey, message)
            .at(&Place::file(file))
            .help(help),
    )
}

/// The assignments of an option such as `--set`; none if it is invalid, which is reported.
fn assignments_of_option(
    project: &Project,
    SetOption { kind, text }: &SetOption,
    problems: &mut Problems,
) -> Result<Vec<fabkube_yaml::Assignment>, Stop> {
    let mut assignments =
        fabkube_yaml::parse_assignments(text, *kind, problems).unwrap_or_default();
    if *kind != SetKind::File {
        return Ok(assignments);
    }

    // Each value of `--set-file` is a path, which stands for the file's content.
    for fabkube_yaml::Assignment { value, .. } in &mut assignments {
        let file = PathBuf::from(value.text().unwrap_or_default());
        match fabkube_fs::named::read(&project.user_path(&file))? {
            Some(bytes) => {
                let text = problems.decode(&file, &bytes).ok_or(Stop::Reported)?;
                *value = YamlNode::string(text, value.place.clone());
            }
            None => report_missing_file(&file, problems),
        }
    }
    Ok(assignments)
}

fn parse_fabric_file(
    project: &Project,
    file: &Path,
    bytes: &[u8],
    problems: &mut Problems,
) -> Option<YamlNode> {
    let text = decode_with_excerpts(project, file, bytes, problems)?;
    fabkube_yaml::parse_fabric_file(file, &text, problems)
}

/// Decodes a file, and lets problems quote its lines if that is safe.
fn decode_with_excerpts(
    project: &Project,
    file: &Path,
    bytes: &[u8],
    problems: &mut Problems,
) -> Option<String> {
    let text = problems.decode(file, bytes)?;
    if may_quote_lines(project, file) {
        problems.add_excerpt_source(file, &text);
    }
    Some(text)
}

/// Whether problems may quote the lines of a file. Links are not quoted, because a pull request can
/// link to any file. Neither are keys, nor the values files of any environment, which may hold
/// passwords.
fn may_quote_lines(project: &Project, file: &Path) -> bool {
    let Some(real_path) = fabkube_fs::named::real_path_unless_linked(&project.user_path(file))
    else {
        return false;
    };

    if fabkube_fs::is_key_file(&real_path) {
        return false;
    }

    // Never quote a values file, which can contain passwords.
    let is_values_file = real_path.file_stem().is_some_and(|name| name == "values")
        || project
            .default_values_files()
            .iter()
            .chain(&project.extra_values_files)
            .any(|values_file| {
                fabkube_fs::named::leads_to(&project.user_path(values_file), &real_path)
            });
    !is_values_file
}

/// Reports that a file that the user has named does not exist. The default files are optional.
fn report_missing_file(file: &Path, problems: &mut Problems) {
    problems.push(Problem::not_found(file).help("check the path"));
}
