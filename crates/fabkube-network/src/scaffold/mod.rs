//! The files of a new project, which `fabkube init` writes, with comments for beginners.

mod fabric;
pub mod sample;

use crate::fabric::versions::RELEASE_FOR_NEW_PROJECTS;
use crate::{
    DEFAULT_FABRIC_3_VERSION, FabricVersion, Network, OrgKind, names, parse_fabric_version,
};
use fabkube_diagnostics::{Code, Place, Problem, Problems, Stop};
use fabkube_project::choices::DatabaseKind;
use fabkube_yaml::Spanned;
use fabric::ConfigTxOrg;
use sample::Sample;
use serde_json::json;
use std::fmt::Write;

/// The user's choices for a new project, from which `fabkube init` writes its files.
#[derive(Clone, Debug)]
pub struct Choices {
    /// The network's name, as [`network_name_for_folder`] derives it from a folder's name.
    pub name: String,
    pub consensus: ConsensusChoice,
    /// The organizations with peers, by name.
    pub orgs: Vec<String>,
    /// The number of peers in each organization.
    pub peers_per_org: u32,
    pub orderer_count: u32,
    /// The channels to create. Empty for a company that only joins the channels of others, and has
    /// no orderers.
    pub channels: Vec<NewChannel>,
    pub database: DatabaseKind,
    pub chaincode: Option<ChaincodeChoice>,
    /// The language of the sample chaincode and client to write; `None` for no sample.
    pub sample: Option<Sample>,
    /// The domain of the orderers; each organization has one below it.
    pub domain: String,
    /// The namespace of the network; `None` to derive it from the network's name.
    pub namespace: Option<String>,
    /// A release or a release line; `None` for the default release of the consensus type.
    pub fabric_version: Option<String>,
    /// The registry for built chaincode images: `chaincode.registry` in values.yaml.
    pub registry: Option<String>,
}

/// The consensus types that `fabkube init` offers for a new network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConsensusChoice {
    Raft,
    Bft,
    Kafka,
}

/// A channel of a new project.
#[derive(Clone, Debug)]
pub struct NewChannel {
    pub name: String,
    /// The names of the member organizations; empty for all organizations with peers.
    pub orgs: Vec<String>,
}

/// A chaincode that runs as a service in the cluster.
#[derive(Clone, Debug)]
pub struct ChaincodeChoice {
    pub name: String,
    pub origin: CodeOrigin,
}

/// Where the code of a chaincode comes from.
#[derive(Clone, Debug)]
pub enum CodeOrigin {
    /// A container image, with its tag.
    Image(String),
    /// A folder with sources that fabkube builds, relative to network.yaml.
    Folder(String),
}

/// A file of the project folder.
#[derive(Clone, Debug)]
pub struct ProjectFile {
    pub name: &'static str,
    pub text: String,
}

/// The files for these choices. Invalid names and unknown organizations are reported.
pub fn files(choices: &Choices, problems: &mut Problems) -> Result<Vec<ProjectFile>, Stop> {
    check_domain_and_org_names(choices, problems);
    let mut files = vec![ProjectFile {
        name: "crypto-config.yaml",
        text: fabric::crypto_config_yaml(choices),
    }];
    files.extend(files_except_crypto_config(
        choices,
        &fabric::configtx_orgs(choices),
        problems,
    )?);
    Ok(files)
}

/// The files that complete a project with an existing crypto-config.yaml, whose organizations
/// replace those in `choices`. Without orderers or peers, the project gets no channel.
pub fn missing_files(
    choices: &Choices,
    existing_network: &Network,
    problems: &mut Problems,
) -> Result<Vec<ProjectFile>, Stop> {
    let is_empty_orderer_org =
        |org: &ConfigTxOrg| org.kind == OrgKind::Orderer && org.node_hosts.is_empty();
    let mut members: Vec<_> = existing_network
        .orgs
        .iter()
        .map(ConfigTxOrg::from)
        .filter(|org| !is_empty_orderer_org(org))
        .collect();
    fabric::disambiguate_msp_ids(&mut members);

    let has_org_of_kind = |kind| members.iter().any(|org| org.kind == kind);
    let mut choices = choices.clone();
    let can_form_channel = has_org_of_kind(OrgKind::Orderer) && has_org_of_kind(OrgKind::Peer);
    if !can_form_channel {
        choices.channels.clear();
    }
    files_except_crypto_config(&choices, &members, problems)
}

/// All files but crypto-config.yaml.
fn files_except_crypto_config(
    choices: &Choices,
    members: &[ConfigTxOrg],
    problems: &mut Problems,
) -> Result<Vec<ProjectFile>, Stop> {
    check_choices(choices, members, problems);
    let version = choose_version(choices, problems);
    problems.stop_on_errors()?;

    let file = |name, text| ProjectFile { name, text };
    let mut files = vec![
        file("configtx.yaml", fabric::configtx_yaml(choices, members)),
        file("values.yaml", values_yaml(choices, version)),
    ];
    if let Some(first_channel) = choices.channels.first() {
        files.push(file("network.yaml", network_yaml(choices)));
        if let Some(sample) = choices.sample {
            files.extend(sample.files(&first_channel.name));
        }
    }
    Ok(files)
}

/// The `.gitattributes` of a new project. A review still lists the name of a generated file. The
/// name of a sealed key changes with its recipients, so that change stays visible.
const GIT_ATTRIBUTES: &str = "\
# The same files on every system
* text=auto eol=lf
*.block binary

# Reviews list certificates and sealed keys, but collapse their content
**/crypto-config/**/*.pem linguist-generated gitlab-generated
**/crypto-config/**/*.crt linguist-generated gitlab-generated
**/crypto-config/sealed/**/*.age linguist-generated gitlab-generated
# Reviews show the CAs and revocations of each organization
**/crypto-config/*/*/msp/** -linguist-generated -gitlab-generated
**/crypto-config/*Organizations/*/ca/** -linguist-generated -gitlab-generated
**/crypto-config/*Organizations/*/tlsca/** -linguist-generated -gitlab-generated
# No manifest shows which CAs a user trusts
**/crypto-config/**/users/*/tls/ca.crt -linguist-generated -gitlab-generated
";

/// The `.gitignore` and `.gitattributes` of a new project. They may exist already, because the
/// folder can be a repository.
pub fn git_files() -> [ProjectFile; 2] {
    [
        (".gitignore", "# Private keys\n*_sk\n*.key\n*-key.pem\n"),
        (".gitattributes", GIT_ATTRIBUTES),
    ]
    .map(|(name, text)| ProjectFile {
        name,
        text: text.to_owned(),
    })
}

/// The name and the namespace of a network without settings.
const DEFAULT_NAME: &str = "fabric";

/// Derives a network's name from a folder's name; `fabric` if nothing usable is left. The name is
/// also valid for a namespace, and leaves room for suffixes such as `-operator`.
pub fn network_name_for_folder(folder: &str) -> String {
    const MAX_LENGTH: usize = 30;
    let mut name = folder
        .trim_start_matches(|c: char| !c.is_ascii_alphabetic())
        .split(|c: char| !c.is_ascii_alphanumeric())
        .filter(|word| !word.is_empty())
        .collect::<Vec<_>>()
        .join("-");
    name.truncate(MAX_LENGTH);
    let name = name.trim_end_matches('-').to_ascii_lowercase();

    let is_reserved_namespace =
        name == "default" || name.starts_with("kube-") || name.starts_with("openshift");
    if name.is_empty() || is_reserved_namespace {
        DEFAULT_NAME.to_owned()
    } else {
        name
    }
}

/// Names that have another meaning in YAML or in the generated files.
const RESERVED_NAMES: &[&str] = &[
    "orderer",
    "applicationdefaults",
    "channeldefaults",
    "ordererdefaults",
    "null",
    "true",
    "false",
    "yes",
    "no",
    "on",
    "off",
    "y",
    "n",
];

fn is_valid_name(name: &str) -> bool {
    name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.ends_with(|c: char| c.is_ascii_alphanumeric())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
}

/// Whether a name is reserved, or occurs more than once in `names`.
fn is_duplicate_or_reserved<'a>(name: &str, names: impl Iterator<Item = &'a String>) -> bool {
    names
        .filter(|other| other.eq_ignore_ascii_case(name))
        .count()
        > 1
        || RESERVED_NAMES.contains(&name.to_ascii_lowercase().as_str())
}

/// Checks what only crypto-config.yaml needs.
fn check_domain_and_org_names(choices: &Choices, problems: &mut Problems) {
    let mut report = |message: String, help: &str| {
        problems.push(Problem::new(Code::UnknownName, message).help(help));
    };

    if let Err(reason) = names::check_subdomain(&choices.domain) {
        let message = format!("invalid domain `{}`: {reason}", choices.domain);
        let help = "write a domain in lower-case letters: `example.com`";
        report(message, help);
    }

    for org in &choices.orgs {
        if !is_valid_name(org) {
            let help = "use letters, digits and `-`, beginning with a letter: `Acme`";
            report(format!("invalid organization name `{org}`"), help);
        } else if is_duplicate_or_reserved(org, choices.orgs.iter()) {
            let message = format!("the name `{org}` is already used or reserved");
            report(message, "choose another name");
        }
    }
}

fn check_choices(choices: &Choices, members: &[ConfigTxOrg], problems: &mut Problems) {
    let mut report = |message: String, help: &str| {
        problems.push(Problem::new(Code::UnknownName, message).help(help));
    };
    let is_peer_org = |name: &str| {
        members
            .iter()
            .any(|org| org.kind == OrgKind::Peer && org.name.eq_ignore_ascii_case(name))
    };

    if let Some(name) = &choices.namespace
        && let Err(reason) = names::check_namespace(name)
    {
        let help = "use lower-case letters, digits and `-`";
        report(format!("invalid namespace `{name}`: {reason}"), help);
    }

    for NewChannel { name, orgs } in &choices.channels {
        let channel_names = choices.channels.iter().map(|channel| &channel.name);
        if is_duplicate_or_reserved(name, channel_names) {
            let message = format!("the channel name `{name}` is already used or reserved");
            report(message, "choose another name");
        }
        for org in orgs.iter().filter(|org| !is_peer_org(org)) {
            let message = format!("unknown organization `{org}` in the channel `{name}`");
            report(
                message,
                &format!("correct it, or add it with `--org {org}` or in your crypto-config.yaml"),
            );
        }
    }

    if let Some(chaincode) = &choices.chaincode {
        check_chaincode_choice(chaincode, problems);
    }
}

fn check_chaincode_choice(chaincode: &ChaincodeChoice, problems: &mut Problems) {
    let ChaincodeChoice { name, origin } = chaincode;
    let mut report = |message: String, help: &str| {
        problems.push(Problem::new(Code::UnknownName, message).help(help));
    };
    let is_tagged_image = |image: &str| image.contains(':') && !image.contains(char::is_whitespace);

    if !is_valid_name(name) {
        let help = "use letters, digits and `-`";
        report(format!("invalid chaincode name `{name}`"), help);
    }
    match origin {
        CodeOrigin::Folder(path) if path == "." => report(
            "the network's files cannot be in the chaincode's own folder".to_owned(),
            &format!("name a folder for them: `fabkube init network --chaincode {name}=.`"),
        ),
        CodeOrigin::Image(image) if !is_tagged_image(image) => report(
            format!("`{image}` is neither a folder nor an image with a tag"),
            "name the folder with the chaincode's sources, or an image: \
             `basic=registry.example.com/basic:1.0`",
        ),
        CodeOrigin::Folder(_) | CodeOrigin::Image(_) => {}
    }
}

/// The release to pin. It must have the capabilities of the channels in the new configtx.yaml.
fn choose_version(choices: &Choices, problems: &mut Problems) -> FabricVersion {
    let default_version = match choices.consensus {
        ConsensusChoice::Raft | ConsensusChoice::Kafka => RELEASE_FOR_NEW_PROJECTS,
        ConsensusChoice::Bft => DEFAULT_FABRIC_3_VERSION,
    };
    let Some(version_text) = &choices.fabric_version else {
        return default_version;
    };

    let place = Place::cli_option(&format!("--fabric-version {version_text}"));
    let requested_version = Spanned::new(version_text.clone(), place);
    let (protocol, min_major, min_minor) = match choices.consensus {
        ConsensusChoice::Raft => ("Raft", 2, 5),
        ConsensusChoice::Kafka => ("Kafka", 2, 5),
        ConsensusChoice::Bft => ("BFT", 3, 0),
    };
    let version = parse_fabric_version(&requested_version, problems).unwrap_or(default_version);
    if choices.consensus == ConsensusChoice::Kafka && version.major >= 3 {
        let help = "remove `--fabric-version`, or choose `--consensus raft`";
        problems.report_at(
            Code::UnsupportedCapability,
            &requested_version.place,
            "Fabric 3 has no Kafka",
            help,
        );
    }
    let is_too_old = (version.major, version.minor) < (min_major, min_minor);
    if is_too_old && !choices.channels.is_empty() {
        let message = format!(
            "`init` writes {protocol} channels for Fabric {min_major}.{min_minor} or later"
        );
        let help = "choose a later version, or remove `--fabric-version`";
        problems.report_at(
            Code::UnsupportedCapability,
            &requested_version.place,
            message,
            help,
        );
    }
    version
}

/// The namespace of a new project. Other applications may run in one that is named like its folder,
/// such as `prod`, so it gets a suffix.
fn namespace(choices: &Choices) -> String {
    match &choices.namespace {
        Some(namespace) => namespace.clone(),
        // The keys of a project without settings already have the default namespace.
        None if choices.name == DEFAULT_NAME => DEFAULT_NAME.to_owned(),
        None => format!("{}-fabric", choices.name),
    }
}

fn values_yaml(choices: &Choices, version: FabricVersion) -> String {
    // `json!` quotes the values: a JSON string is also a YAML string.
    let mut text = format!(
        "# Settings for Kubernetes and the nodes. `fabkube values` lists all.
network: {{name: {}}}
namespaces: {{name: {}}}
# Nodes keep this release until you change it: see `fabkube explain upgrade`.
fabric: {{version: {version}}}
",
        json!(choices.name),
        json!(namespace(choices))
    );

    if choices.database == DatabaseKind::LevelDb {
        text.push_str("peer: {stateDatabase: leveldb}\n");
    }
    if let Some(registry) = &choices.registry {
        let _ = writeln!(text, "chaincode: {{registry: {}}}", json!(registry));
    }
    text
}

fn network_yaml(choices: &Choices) -> String {
    let channel_names: Vec<_> = choices
        .channels
        .iter()
        .map(|channel| channel.name.as_str())
        .collect();
    let channel_list = channel_names.join(", ");

    let mut text = "# The channels that fabkube creates, and the chaincodes on them.
network:
  channels:
"
    .to_owned();
    for name in channel_names {
        let _ = writeln!(
            text,
            "    - name: {name} # its profile in configtx.yaml has the same name"
        );
    }

    if choices.consensus == ConsensusChoice::Kafka {
        text += "  genesisProfile: OrdererGenesis # the system channel, which Kafka needs\n";
    }

    if let Some(ChaincodeChoice { name, origin }) = &choices.chaincode {
        let origin_line = match origin {
            CodeOrigin::Image(image) => format!("image: {image}"),
            CodeOrigin::Folder(path) => {
                // A JSON string is also a valid quoted YAML string.
                let quoted_path = json!(path);
                format!("path: {quoted_path} # fabkube builds this folder")
            }
        };
        let _ = write!(
            text,
            "  chaincodes:
    - name: {name}
      version: \"1.0\"
      {origin_line}
      channels: [{channel_list}]
"
        );
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_folder_gives_a_valid_name() {
        let folders = [
            "My Trade_2",
            "2026-ports!",
            "сеть",
            "kube-system",
            "a123456789b123456789c12345678 d",
        ];
        let names = [
            "my-trade-2",
            "ports",
            "fabric",
            "fabric",
            "a123456789b123456789c12345678",
        ];
        assert_eq!(folders.map(network_name_for_folder), names);
    }
}
