//! The variables with which programs find the forwarded ports and the user's keys.

use fabkube_generate::commands::LocalUser;
use fabkube_model::command::quoted;
use fabkube_model::network::{LOCALHOST, LocalPort, Role, Tls};
use std::path::Path;

/// The environment variables of `fabkube connect`, grouped by the programs that read them.
#[derive(Default)]
pub(super) struct Variables(Vec<Group>);

struct Group {
    readers: &'static str,
    variables: Vec<(String, String)>,
}

impl Variables {
    /// The variables for a user and the forwarded ports. Paths are absolute, because applications
    /// run in their own folders.
    pub(super) fn new(local: &LocalUser, forwards: &[LocalPort]) -> Self {
        let network = &local.network;
        let org = local.network.org(local.org);
        let own = |role| {
            forwards
                .iter()
                .find(|forward| forward.org == org.id && forward.role == role)
        };
        let file = |below: &str| text(&local.dir.join(below));
        let gateway = own(Some(Role::Peer)).map(address);
        let roots = file("tls/ca.crt");
        let mut all = Self::default();

        all.begin("Fabric's `peer`");
        all.set("CORE_PEER_ADDRESS", gateway.as_deref().unwrap_or_default());
        all.set("CORE_PEER_LOCALMSPID", &org.msp_id);
        all.set("CORE_PEER_MSPCONFIGPATH", &file("msp"));
        all.set(
            "CORE_PEER_TLS_ENABLED",
            &(network.tls == Tls::On).to_string(),
        );
        all.set("CORE_PEER_TLS_ROOTCERT_FILE", &roots);
        if local.host != LOCALHOST {
            all.set("CORE_PEER_TLS_SERVERHOSTOVERRIDE", &local.host);
        }
        if network.has_mutual_tls {
            all.set("CORE_PEER_TLS_CLIENTAUTHREQUIRED", "true");
            all.set("CORE_PEER_TLS_CLIENTCERT_FILE", &file("tls/client.crt"));
            all.set("CORE_PEER_TLS_CLIENTKEY_FILE", &file("tls/client.key"));
        }
        let orderer = forwards
            .iter()
            .find(|forward| forward.role == Some(Role::Orderer));
        if let Some((orderer, roots)) = orderer.zip(local.orderer_roots.as_ref()) {
            all.set("ORDERER_ADDRESS", &address(orderer));
            all.set("ORDERER_CA", &text(roots));
        }

        all.begin("gateway applications, as in fabric-samples");
        all.set("PEER_ENDPOINT", gateway.as_deref().unwrap_or_default());
        all.set("PEER_HOST_ALIAS", &local.host);
        all.set("TLS_CERT_PATH", &roots);
        all.set("MSP_ID", &org.msp_id);
        all.set("CERT_DIRECTORY_PATH", &file("msp/signcerts"));
        all.set("KEY_DIRECTORY_PATH", &file("msp/keystore"));

        if let Some(ca) = own(None) {
            all.begin("fabric-ca-client");
            all.set("FABRIC_CA_CLIENT_URL", &format!("https://{}", address(ca)));
            all.set("FABRIC_CA_CLIENT_TLS_CERTFILES", &roots);
        }
        all
    }

    /// Starts a group of variables. `readers` names the programs that read them.
    fn begin(&mut self, readers: &'static str) {
        self.0.push(Group {
            readers,
            variables: Vec::new(),
        });
    }

    /// Adds a variable to the last group.
    fn set(&mut self, name: &str, value: &str) {
        if let Some(group) = self.0.last_mut() {
            group.variables.push((name.to_owned(), value.to_owned()));
        }
    }

    /// The name and value of every variable.
    pub(super) fn all(&self) -> impl Iterator<Item = (&String, &String)> {
        let all = self.0.iter().flat_map(|group| &group.variables);
        all.map(|(name, value)| (name, value))
    }

    /// The variables as a shell's `export` commands, with a comment above each group.
    pub(super) fn for_shell(&self) -> String {
        let mut text = String::new();
        for Group { readers, variables } in &self.0 {
            text += &format!("# For {readers}\n");
            for (name, value) in variables {
                text += &format!("export {name}={}\n", quoted(value));
            }
        }
        text
    }
}

fn text(path: &Path) -> String {
    let absolute = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    absolute.display().to_string()
}

fn address(forward: &LocalPort) -> String {
    format!("{LOCALHOST}:{}", forward.port)
}
