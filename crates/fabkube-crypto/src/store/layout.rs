//! The paths in cryptogen's folder layout. No other module defines them.

use crate::x509::profile::{Member, Usage};
use fabkube_fs::FileMode;
use fabkube_network::{Node, Org, OrgKind, User};
use fabkube_project::store::Store;
use sha2::{Digest, Sha256};
use std::path::{Path, PathBuf};

/// The folders of an org that contain its members' folders.
pub(crate) const MEMBER_FOLDERS: [&str; 5] = [
    ORDERERS_DIR,
    "peers",
    USERS_DIR,
    FABRIC_CA_DIR,
    CHAINCODES_DIR,
];

/// The number of components in an org's path, such as `peerOrganizations/example.com`.
pub(crate) const ORG_DIR_DEPTH: usize = 2;
/// The number of components in a member's path: those of its org, a section, and its name.
pub(crate) const MEMBER_DIR_DEPTH: usize = ORG_DIR_DEPTH + 2;
/// The number of components in the path of an org's folder `ca`, `tlsca` or `msp`.
pub(crate) const ORG_SUBDIR_DEPTH: usize = ORG_DIR_DEPTH + 1;

/// The folder of an org's orderers.
const ORDERERS_DIR: &str = "orderers";
/// The folders of an org that contain those of its nodes.
pub(crate) const NODE_FOLDERS: [&str; 2] = [ORDERERS_DIR, "peers"];

/// The folder of an org's users.
pub(crate) const USERS_DIR: &str = "users";

/// The folder for the TLS pair of an org's Fabric CA. cryptogen does not have it, and other tools
/// ignore it.
const FABRIC_CA_DIR: &str = "fabric-ca";
/// The folder for the TLS pairs of an org's chaincode servers. cryptogen does not have it.
const CHAINCODES_DIR: &str = "chaincodes";

/// The file name of a generated private key, as in cryptogen 2.x.
pub(crate) const KEY_FILE: &str = "priv_sk";

/// Git's patterns for the files that [`KEY_FILE`] and [`key_path`] name, for keys from cfssl, and
/// for the unfinished files of a killed run.
const PRIVATE_KEY_PATTERNS: [&str; 4] = ["*_sk", "*.key", "*-key.pem", ".fabkube-*"];

/// The name of the file with the private key for backups, an age identity.
pub(crate) const BACKUP_KEY: &str = "backup.key";
/// The name of the file with the public key for backups, and the administrators' proofs.
pub(crate) const BACKUP_PUBLIC_KEY: &str = "backup.pub";

/// The folder of encrypted keys.
pub(crate) const SEALED_DIR: &str = "sealed";

/// Whether the store has sealed keys, which shows that its network is meant to last.
pub(crate) fn has_sealed_keys(store: &Store) -> Result<bool, fabkube_fs::Error> {
    store.exists(Path::new(SEALED_DIR))
}

/// The prefix of folders with old certificates and keys.
pub(crate) const RENEWED_PREFIX: &str = "renewed";

/// The prefix of the folders at the top that keep what a new network has replaced.
pub(crate) const REPLACED_PREFIX: &str = "replaced";

/// Whether a path in the store is a folder `replaced-…`, or is inside one.
pub(crate) fn is_in_replaced_network(path: &Path) -> bool {
    path.to_str()
        .and_then(|path| path.strip_prefix(REPLACED_PREFIX))
        .is_some_and(|rest| rest.starts_with('-'))
}

/// The folders `replaced-…` at the top of the store, each of which keeps a replaced network.
pub(crate) fn replaced_network_dirs(store: &Store) -> Result<Vec<PathBuf>, fabkube_fs::Error> {
    Ok(store
        .list(Path::new(""))?
        .into_iter()
        .map(PathBuf::from)
        .filter(|dir| is_in_replaced_network(dir))
        .collect())
}

/// The folder of a member or an org for keys that were found without their certificate.
pub(crate) const UNUSED_DIR: &str = "unused";

/// The path in a folder `unused` for a key that has to leave `path`. The file name contains a
/// digest of the key.
pub(crate) fn unused_key_path(path: &Path, key: &[u8]) -> PathBuf {
    let short_digest = hex::encode(&Sha256::digest(key)[..8]);
    if path == Path::new(BACKUP_KEY) {
        return Path::new(UNUSED_DIR).join(format!("{short_digest}.{BACKUP_KEY}"));
    }

    let holder_depth = if is_member_path(path) {
        MEMBER_DIR_DEPTH
    } else {
        ORG_DIR_DEPTH
    };
    let holder_dir: PathBuf = path.iter().take(holder_depth).collect();
    holder_dir
        .join(UNUSED_DIR)
        .join(format!("{short_digest}_sk"))
}

/// The folder that contains all orgs of this kind, such as `peerOrganizations`.
pub(crate) fn orgs_dir(kind: OrgKind) -> PathBuf {
    let no_domain = "";
    kind.dir(no_domain)
}

/// The paths of generated keys within the folder of an org or a member.
pub(crate) fn relative_key_paths(holder_dir: &Path) -> [PathBuf; 2] {
    let signing_key = Path::new("msp/keystore").join(KEY_FILE);
    match holder_dir.iter().nth(ORG_DIR_DEPTH) {
        None => Usage::BOTH.map(|usage| Path::new(ca_dir_name(usage)).join(KEY_FILE)),
        Some(section) if section == USERS_DIR => [signing_key, "tls/client.key".into()],
        Some(_) => [signing_key, "tls/server.key".into()],
    }
}

/// Makes git ignore private keys, also in a repository that is created later. Call it before a key
/// is written. The `.gitignore` lists itself, so that it stays when another commit is checked out.
pub(crate) fn gitignore_keys(store: &Store) -> Result<(), fabkube_fs::Error> {
    if !store.is_staging() {
        exclude_keys(store);
    }
    let path = Path::new(".gitignore");
    if store.exists(path)? {
        return Ok(());
    }
    store.add(path, gitignore_text().as_bytes(), FileMode::Public)
}

/// Like `gitignore_keys`, but writes at once, even if the store stages its changes, and skips a
/// read-only folder.
pub(crate) fn gitignore_keys_now(store: &Store) {
    exclude_keys(store);
    let path = Path::new(".gitignore");
    if store.exists(path).is_ok_and(|exists| !exists) {
        // If this fails, the caller's check of git reports the keys.
        let _ = store
            .dir()
            .write_new(path, gitignore_text().as_bytes(), FileMode::Public);
    }
}

/// Whether the rules of `gitignore_keys` miss a key at this path.
pub(crate) fn has_unusual_key_name(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let has_usual_suffix = PRIVATE_KEY_PATTERNS
        .iter()
        .filter_map(|pattern| pattern.strip_prefix('*'))
        .any(|suffix| name.ends_with(suffix));
    let is_temporary = path
        .to_string_lossy()
        .contains(fabkube_fs::TEMPORARY_PREFIX);
    !has_usual_suffix && !is_temporary
}

/// Makes git ignore the key with an unusual name at `key_path`, in both places in which it ignores
/// the others. The rule has the whole path, because a certificate elsewhere can have that name.
pub(crate) fn gitignore_unusual_key(
    store: &Store,
    key_path: &Path,
) -> Result<(), fabkube_fs::Error> {
    let dir = store.dir();
    // A read-only `.git` cannot stage keys either.
    let _ = dir.exclude_from_git(key_path);

    let file = Path::new(".gitignore");
    let mut rules = dir
        .read(file)?
        .unwrap_or_else(|| gitignore_text().into_bytes());
    let rule = format!("\n{}\n", fabkube_fs::gitignore::rule_for_path(key_path));
    if String::from_utf8_lossy(&rules).contains(&rule) {
        return Ok(());
    }
    rules.truncate(rules.trim_ascii_end().len());
    rules.extend(rule.bytes());
    dir.write(file, &rules, FileMode::Public)?;
    store.unstage_files_named(file.as_os_str());
    Ok(())
}

fn gitignore_text() -> String {
    let rules = PRIVATE_KEY_PATTERNS.join("\n");
    format!("# Private keys. Commit the other files.\n/.gitignore\n{rules}\n")
}

/// Makes this clone ignore private keys even without the `.gitignore`. If any commit tracks that
/// file, git overwrites it on the way there, and deletes it on the way back.
fn exclude_keys(store: &Store) {
    // A read-only `.git` cannot stage keys either.
    let _ = store.dir().add_git_excludes(&PRIVATE_KEY_PATTERNS);
}

/// Whether this is the name of a folder `renewed-…`, with old certificates and keys.
pub fn is_archive_dir(name: &str) -> bool {
    name.strip_prefix(RENEWED_PREFIX)
        .is_some_and(|rest| rest.starts_with('-'))
}

/// Whether a path is in a folder `renewed-…`.
pub(crate) fn is_archived(path: &Path) -> bool {
    path.iter()
        .filter_map(|name| name.to_str())
        .any(is_archive_dir)
}

/// Whether a folder with this name can have keys, although a clone works without it.
pub(crate) fn is_key_folder(name: &str) -> bool {
    let is_dated =
        (is_archive_dir(name) || is_in_replaced_network(Path::new(name))) && !name.contains('.');
    is_dated || ["keystore", UNUSED_DIR].contains(&name)
}

/// Whether a deployer may have the key at this path: true for the keys of members and for the key
/// for backups, false for those of CAs.
pub(crate) fn is_deployer_key(key_path: &Path) -> bool {
    key_path == Path::new(BACKUP_KEY) || is_member_path(key_path)
}

/// Whether a path in the store is among the folders of members, and not of CAs.
pub(crate) fn is_member_path(path: &Path) -> bool {
    path.iter()
        .nth(ORG_DIR_DEPTH)
        .and_then(|section| section.to_str())
        .is_some_and(|folder| MEMBER_FOLDERS.contains(&folder))
}

/// The folders that can contain the certificate of the key at this path, the most likely first.
pub(crate) fn certificate_dirs(key_path: &Path) -> [PathBuf; 2] {
    let dir = key_path.parent().unwrap_or(key_path);
    let sibling_dir = match dir.file_name().and_then(|name| name.to_str()) {
        Some("ca") => "msp/cacerts",
        Some("tlsca") => "msp/tlscacerts",
        _ => "signcerts",
    };
    [dir.to_owned(), dir.with_file_name(sibling_dir)]
}

/// The name of a CA's folder: `ca` or `tlsca`.
pub(crate) fn ca_dir_name(usage: Usage) -> &'static str {
    match usage {
        Usage::Identity => "ca",
        Usage::Tls => "tlsca",
    }
}

/// The path of an org's folder `ca` or `tlsca` in the store.
pub(crate) fn ca_dir(org: &Org, usage: Usage) -> PathBuf {
    org.dir().join(ca_dir_name(usage))
}

/// The file of [`crate::RetiredCa::successor_cert`] in a folder `renewed-…`.
pub(crate) fn successor_cert_path(archive_dir: &Path, usage: Usage) -> PathBuf {
    archive_dir.join(format!("{}-successor.pem", ca_dir_name(usage)))
}

/// The file name of a certificate: `<common name>-cert.pem`.
pub(crate) fn certificate_file_name(common_name: &str) -> String {
    format!("{common_name}-cert.pem")
}

/// The path of a CA's certificate in the store, if fabkube generates it.
pub(crate) fn ca_cert_path(org: &Org, usage: Usage) -> PathBuf {
    ca_dir(org, usage).join(certificate_file_name(&usage.ca_name(org)))
}

/// The path of an org's own MSP folder, which channels contain, in the store.
pub(crate) fn org_msp_dir(org: &Org) -> PathBuf {
    org.dir().join("msp")
}

/// The path of a member's folder in the store.
pub(crate) fn member_dir(org: &Org, member: Member<'_>) -> PathBuf {
    let section = match member {
        Member::Node(node) => node.parent_folder,
        Member::User(_) => USERS_DIR,
        Member::FabricCa(_) => FABRIC_CA_DIR,
        Member::Chaincode(_) => CHAINCODES_DIR,
    };
    let mut dir = org.dir();
    dir.extend([section, member.common_name()]);
    dir
}

/// The folder of a user, below the store.
pub fn user_dir(org: &Org, user: &User) -> PathBuf {
    member_dir(org, Member::User(user))
}

/// The MSP folder of the administrator in an org's folder, whose name is its domain.
pub(crate) fn admin_msp(org_dir: &Path) -> PathBuf {
    let admin = format!(
        "Admin@{}",
        org_dir.file_name().unwrap_or_default().display()
    );
    org_dir.join(USERS_DIR).join(admin).join("msp")
}

/// The file with a node's TLS root, below the store.
pub fn tls_root_path(org: &Org, node: &Node) -> PathBuf {
    tls_ca_path(org, Member::Node(node))
}

/// The path of a member's MSP folder in the store.
pub(crate) fn member_msp_dir(org: &Org, member: Member<'_>) -> PathBuf {
    member_dir(org, member).join("msp")
}

/// The path of a pair's certificate if fabkube generates it.
pub(crate) fn certificate_path(org: &Org, member: Member<'_>, usage: Usage) -> PathBuf {
    match usage {
        Usage::Identity => member_msp_dir(org, member)
            .join("signcerts")
            .join(certificate_file_name(member.common_name())),
        Usage::Tls => tls_path(org, member, "crt"),
    }
}

/// The path of a pair's private key if fabkube generates it.
pub(crate) fn key_path(org: &Org, member: Member<'_>, usage: Usage) -> PathBuf {
    match usage {
        Usage::Identity => keystore(org, member).join(KEY_FILE),
        Usage::Tls => tls_path(org, member, "key"),
    }
}

/// The folder of a member's signing keys.
pub(crate) fn keystore(org: &Org, member: Member<'_>) -> PathBuf {
    member_msp_dir(org, member).join("keystore")
}

fn tls_path(org: &Org, member: Member<'_>, extension: &str) -> PathBuf {
    let stem = match member {
        Member::Node(_) | Member::FabricCa(_) | Member::Chaincode(_) => "server",
        Member::User(_) => "client",
    };
    member_dir(org, member)
        .join("tls")
        .join(format!("{stem}.{extension}"))
}

/// The path of `tls/ca.crt`, the TLS CA's certificate next to a member's TLS pair.
pub(crate) fn tls_ca_path(org: &Org, member: Member<'_>) -> PathBuf {
    member_dir(org, member).join("tls").join("ca.crt")
}

/// The paths of the TLS certificate and of `signcerts` in an orderer's folder. The orderer need not
/// be in the network.
pub(crate) fn orderer_tls_cert_and_signcerts(dir: &Path) -> [PathBuf; 2] {
    [dir.join("tls/server.crt"), dir.join("msp/signcerts")]
}

/// Checks that a name can be a single folder or file name.
pub(crate) fn check_name(name: &str) -> Result<(), String> {
    if matches!(name, "" | "." | "..") || name.contains(['/', '\\', '\0']) {
        return Err(format!("`{name}` is not a valid folder name"));
    }
    Ok(())
}
