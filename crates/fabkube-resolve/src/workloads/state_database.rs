//! The state database of each peer, and the peer's variables for it. `settings` has the settings of
//! pods.

use crate::context::Context;
use crate::pod::{self, settings};
use fabkube_diagnostics::Code;
use fabkube_network::addresses::{port, redact_userinfo};
use fabkube_network::{CouchDb, EnvVar, ExternalCouchDb, HostPort, StateDatabase};
use fabkube_project::choices::{CouchDbLogLevel, DatabaseKind};
use fabkube_project::values::{CouchDbSettings, NodeSettings};
use fabkube_yaml::{FreeForm, FreeMap, Spanned, VariantName};
use std::collections::BTreeMap;

/// The state database of a peer. `credentials_secret` is the name of the peer's own Secret for
/// CouchDB.
pub(super) fn resolve(
    cx: &Context<'_>,
    node_settings: &NodeSettings,
    couchdb: &CouchDbSettings,
    credentials_secret: &str,
) -> StateDatabase {
    let kind_setting = &node_settings.state_database;
    let kind =
        settings::parse_choice(cx, kind_setting, "state database").unwrap_or(DatabaseKind::CouchDb);
    match kind {
        DatabaseKind::LevelDb => StateDatabase::LevelDb,
        DatabaseKind::External => {
            StateDatabase::External(read_external_couchdb(cx, kind_setting, couchdb))
        }
        DatabaseKind::CouchDb => StateDatabase::CouchDb(CouchDb {
            image: settings::resolve_image(cx, &couchdb.image, settings::NO_DEFAULT_TAG),
            is_published_image: matches!(
                couchdb.image.repository.as_str(),
                "library/couchdb" | "couchdb"
            ),
            env: couchdb_env(cx, couchdb, credentials_secret),
            user: read_admin_user(cx, &couchdb.user),
            secret: credentials_secret.to_owned(),
            port: port::COUCHDB,
            storage: settings::storage(cx, &couchdb.storage),
            resources: settings::resources(cx, &couchdb.resources),
        }),
    }
}

/// The text of CouchDB's ini file. The last value of a key counts, so the user's `couchdb.config`
/// comes last. Reports entries that CouchDB would misread.
pub(super) fn couchdb_ini(cx: &Context<'_>, couchdb: &CouchDbSettings) -> String {
    let mut ini = format!(
        "[chttpd]\nbind_address = 127.0.0.1\nport = {}\n",
        port::COUCHDB
    );
    // Peers of Fabric 1.4 only start if they can change the security of `_users`.
    ini += "[couchdb]\nusers_db_security_editable = true\n";
    // A peer panics if CouchDB refuses a value in a valid block, and private data can be larger
    // than any block. So allow 4 GiB, as CouchDB 2 and `max_http_request_size` do by default.
    ini += "max_document_size = 4294967296\n";
    // Use one shard (`q`): the default of two doesn't help one peer, and each block writes to both.
    ini += "[cluster]\nq = 1\n";

    let configured_level = if couchdb.log_level.is_set() {
        settings::parse_choice(cx, &couchdb.log_level, "CouchDB log level")
    } else {
        None
    };
    let level = configured_level
        .unwrap_or(CouchDbLogLevel::Warning)
        .as_str();
    ini += &format!("[log]\nlevel = {level}\n");
    ini += &user_ini_sections(cx, couchdb);
    ini
}

/// The user's `couchdb.config` in the format of an ini file.
fn user_ini_sections(cx: &Context<'_>, couchdb: &CouchDbSettings) -> String {
    // CouchDB reads these as syntax, and its ini files cannot escape them.
    const SPECIAL_IN_SECTION: &[&str] = &["]", ";"];
    const SPECIAL_IN_KEY: &[&str] = &[" [", ";", " = "];
    const SPECIAL_IN_VALUE: &[&str] = &[" ;"];

    let mut ini = String::new();
    for (section, content) in couchdb.config.iter() {
        let FreeForm::Map(entries) = &content.value else {
            let message = format!("`couchdb.config.{section}` must be a map of keys and values");
            let help = "write `config: {couchdb: {max_dbs_open: 1000}}`";
            cx.report_at(Code::WrongType, &section.place, message, help);
            continue;
        };
        if section.value == "chttpd" {
            check_probes_can_connect(cx, entries);
        }

        ini += &format!("[{section}]\n");
        check_ini_text(cx, section, section.as_str(), SPECIAL_IN_SECTION);
        for (key, setting) in entries.iter() {
            check_ini_text(cx, key, key.as_str(), SPECIAL_IN_KEY);
            if let Some(text) = setting.scalar_text() {
                // A YAML block scalar ends with a line break.
                let text = text.trim_end_matches('\n');
                check_ini_text(cx, key, text, SPECIAL_IN_VALUE);
                ini += &format!("{key} = {text}\n");
            } else if !matches!(setting.value, FreeForm::Null) {
                let message = format!("`couchdb.config.{section}.{key}` must be a single value");
                let help = "write it as in CouchDB's ini files, in quotes";
                cx.report_at(Code::WrongType, &key.place, message, help);
            }
        }
    }
    ini
}

/// Warns if CouchDB would not answer its peer or its probes.
fn check_probes_can_connect(cx: &Context<'_>, chttpd: &FreeMap) {
    let port = port::COUCHDB.to_string();
    let exempts_probes = chttpd
        .get("require_valid_user_except_for_up")
        .and_then(|flag| flag.scalar_text())
        .is_some_and(|text| text == "true");

    for (key, value) in chttpd.iter() {
        let working_values: &[&str] = match key.as_str() {
            "port" => &[port.as_str()],
            "bind_address" => &["127.0.0.1", "0.0.0.0", "::", "any"],
            "require_valid_user" if !exempts_probes => &["false"],
            _ => continue,
        };
        if let Some(text) = value.scalar_text()
            && !working_values.contains(&text.as_str())
        {
            let message = format!(
                "with `{key}: {text}`, CouchDB never becomes ready: its probes connect to \
                 `127.0.0.1:{port}`, without a password"
            );
            let help = "remove this setting";
            cx.report_at(Code::ContradictorySetting, &key.place, message, help);
        }
    }
}

/// Reports text that CouchDB would misread: its ini files have no escapes (`parse_ini` in couchdb
/// `src/config/src/config.erl`).
fn check_ini_text(cx: &Context<'_>, key: &Spanned<String>, text: &str, special_tokens: &[&str]) {
    // Prepend a space, so that a token such as ` ;` also matches at the start of the text.
    let padded_text = format!(" {text}");
    let special_token = special_tokens
        .iter()
        .copied()
        .find(|&token| padded_text.contains(token));
    let what_to_remove = if let Some(token) = special_token {
        format!("`{}`", token.trim())
    } else if text.contains(char::is_control) {
        "line breaks and control characters".to_owned()
    } else if text.trim() != text {
        "leading and trailing spaces".to_owned()
    } else {
        return;
    };

    let message = format!(
        "CouchDB would misread `{}` in `couchdb.config`",
        key.escape_debug()
    );
    let help = format!("remove {what_to_remove}, which its ini files cannot escape");
    cx.report_at(Code::WrongType, &key.place, message, help);
}

/// The variables of CouchDB's container.
fn couchdb_env(cx: &Context<'_>, couchdb: &CouchDbSettings, secret: &str) -> Vec<EnvVar> {
    const ERL_FLAGS: &str = "ERL_FLAGS";
    let mut env = vec![
        EnvVar::from_secret("COUCHDB_USER", secret, "username"),
        EnvVar::from_secret("COUCHDB_PASSWORD", secret, "password"),
    ];
    let user_env = pod::extra_env(cx, &couchdb.extra_env, &env);
    if !user_env.iter().any(|variable| variable.name == ERL_FLAGS) {
        // `+Q` limits Erlang's port table, which takes 1.5 GB if the container allows a billion
        // open files.
        // `+sbwt*` stops idle Erlang schedulers from spinning and taking CPU from the peer.
        let mut flags = "+Q 65536 +sbwt none".to_owned();
        if has_erlang_21_or_later(couchdb) {
            flags += " +sbwtdcpu none +sbwtdio none";
        }
        env.push(EnvVar::plain(ERL_FLAGS, flags));
    }
    env.extend(user_env);
    env
}

/// Whether the image is known to have Erlang 21 or later. Erlang does not start with an unknown
/// flag, and some images of CouchDB 3.2 have Erlang 20.
fn has_erlang_21_or_later(couchdb: &CouchDbSettings) -> bool {
    let version: Vec<u32> = couchdb
        .image
        .tag
        .split('.')
        .map_while(|part| part.parse().ok())
        .collect();
    couchdb.image.digest.is_empty() && version >= vec![3, 3]
}

/// The administrator of CouchDB. The name must be valid in the section `[admins]` of an ini file,
/// where the image writes it (`docker-entrypoint.sh` of apache/couchdb-docker), and for basic
/// authentication.
fn read_admin_user(cx: &Context<'_>, user: &Spanned<String>) -> String {
    let has_invalid_char = user.contains(|c: char| c.is_control() || matches!(c, ':' | '=' | ';'));
    let looks_like_ini_section = user.starts_with('[');
    let has_outer_spaces = user.trim() != user.value;
    if has_invalid_char || looks_like_ini_section || has_outer_spaces {
        let message = format!(
            "invalid CouchDB user `{}` (`couchdb.user`)",
            user.escape_debug()
        );
        let help = "use letters, digits, `-`, `_` and `.`";
        cx.report_at(Code::InvalidSetting, &user.place, message, help);
    }
    settings::require_non_empty(cx, user, "couchdb.user")
}

fn read_external_couchdb(
    cx: &Context<'_>,
    kind_setting: &Spanned<VariantName<DatabaseKind>>,
    couchdb: &CouchDbSettings,
) -> ExternalCouchDb {
    let address = &couchdb.external.address;
    let secret = &couchdb.external.existing_secret;
    let help = "write for each peer: `orgs: {<Domain>: {nodes: {<Hostname>: {couchdb: {external: \
                {address: \"couchdb.example.com:5984\", existingSecret: couchdb-admin}}}}}}`; the \
                Secret needs the keys `username` and `password`";
    for (setting, key) in [(address, "address"), (secret, "existingSecret")] {
        if setting.is_empty() {
            let message =
                format!("`stateDatabase: external` needs `couchdb.external.{key}`, which is empty");
            cx.report_at(Code::UnusableSetting, &kind_setting.place, message, help);
        }
    }

    if !address.is_empty() {
        check_external_address(cx, address);
    }

    let help = "write the name of a Secret that exists in the peer's namespace";
    settings::check_name(cx, secret, "a Secret", help);
    ExternalCouchDb {
        address: address.value.clone(),
        secret: secret.value.clone(),
    }
}

fn check_external_address(cx: &Context<'_>, address: &Spanned<String>) {
    let Err(reason) = HostPort::parse_dialable(address) else {
        return;
    };

    let is_url = address.contains("://");
    let has_user = address.contains('@');
    let message = if is_url || has_user {
        // `reason` can quote the address, which may contain a password.
        format!("`{}` is not `host:port`", redact_userinfo(address))
    } else {
        reason
    };
    let help = if is_url {
        "remove the scheme: Fabric only supports plain HTTP with CouchDB"
    } else if has_user {
        "remove the user: `couchdb.external.existingSecret` has the user and the password"
    } else {
        "write the address of CouchDB: `couchdb.example.com:5984`"
    };
    cx.report_at(Code::InvalidAddress, &address.place, message, help);
}

/// The peer's variables for the type and the address of its state database.
pub(super) fn address_env(database: &StateDatabase) -> Vec<EnvVar> {
    let (kind, address) = match database {
        StateDatabase::LevelDb => ("goleveldb", None),
        StateDatabase::CouchDb(couchdb) => ("CouchDB", Some(format!("127.0.0.1:{}", couchdb.port))),
        StateDatabase::External(couchdb) => ("CouchDB", Some(couchdb.address.clone())),
    };
    let mut env = vec![EnvVar::plain("CORE_LEDGER_STATE_STATEDATABASE", kind)];
    if let Some(address) = address {
        env.push(EnvVar::plain(
            "CORE_LEDGER_STATE_COUCHDBCONFIG_COUCHDBADDRESS",
            address,
        ));
    }
    env
}

/// The peer's variables with the credentials of CouchDB. They are not in core.yaml, because Fabric
/// prints that file.
pub(super) fn credentials_env(database: &StateDatabase) -> Vec<EnvVar> {
    let secret = match database {
        StateDatabase::LevelDb => return Vec::new(),
        StateDatabase::CouchDb(couchdb) => &couchdb.secret,
        StateDatabase::External(couchdb) => &couchdb.secret,
    };
    vec![
        EnvVar::from_secret(
            "CORE_LEDGER_STATE_COUCHDBCONFIG_USERNAME",
            secret,
            "username",
        ),
        EnvVar::from_secret(
            "CORE_LEDGER_STATE_COUCHDBCONFIG_PASSWORD",
            secret,
            "password",
        ),
    ]
}

/// External CouchDBs, each with the peer that uses it. Fabric names databases only by channel and
/// chaincode (`ConstructCouchDBNames`): two peers with one CouchDB would overwrite each other's
/// state.
#[derive(Default)]
pub(super) struct UsedCouchDbs {
    peers_by_address: BTreeMap<String, String>,
}

impl UsedCouchDbs {
    /// Records that `peer` uses the external CouchDB at `address`, and reports it if another peer
    /// already does.
    pub(super) fn claim(&mut self, cx: &Context<'_>, peer: &str, address: &Spanned<String>) {
        if address.is_empty() {
            return;
        }

        let earlier_peer = self
            .peers_by_address
            .insert(address.to_ascii_lowercase(), peer.to_owned());
        if let Some(earlier_peer) = earlier_peer {
            let message = format!(
                "`{earlier_peer}` and `{peer}` would share the CouchDB at `{}`",
                redact_userinfo(address)
            );
            let help = "give each peer its own: `orgs: {<Domain>: {nodes: {<Hostname>: {couchdb: \
                        {external: {address: …}}}}}}`";
            cx.report_at(Code::SharedCouchDb, &address.place, message, help);
        }
    }
}
