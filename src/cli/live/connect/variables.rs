//! The variables with which programs find the forwarded ports and the user's keys.

use fabkube_diagnostics::command::shell_quoted;
use fabkube_network::{LOCALHOST, PortForward, Role, Tls};
use fabkube_pipeline::commands::LocalUser;
use std::path::Path;

/// The environment variables of `fabkube connect`, grouped by the programs that read them.
#[derive(Default)]
pub(super) struct Variables {
    groups: Vec<Group>,
}

struct Group {
    readers: &'static str,
    variables: Vec<(String, String)>,
}

impl Variables {
    /// The variables for a user and the forwarded ports. Paths are absolute, because applications
    /// run in their own folders.
    pub(super) fn new(user: &LocalUser, forwards: &[PortForward]) -> Self {
        let network = &user.network;
        let org = network.org(user.org);
        let org_forwards = || forwards.iter().filter(|forward| forward.org == org.id);
        let user_file = |path: &str| absolute_path(&user.dir.join(path));
        let gateway_address = org_forwards()
            .find(|forward| forward.role == Some(Role::Peer))
            .map(local_address)
            .unwrap_or_default();
        let tls_roots = user_file("tls/ca.crt");
        let mut variables = Self::default();

        variables.begin_group("Fabric's `peer`");
        variables.set("CORE_PEER_ADDRESS", &gateway_address);
        variables.set("CORE_PEER_LOCALMSPID", &org.msp_id);
        variables.set("CORE_PEER_MSPCONFIGPATH", &user_file("msp"));
        variables.set(
            "CORE_PEER_TLS_ENABLED",
            &(network.tls == Tls::On).to_string(),
        );
        variables.set("CORE_PEER_TLS_ROOTCERT_FILE", &tls_roots);
        if user.peer_tls_host != LOCALHOST {
            variables.set("CORE_PEER_TLS_SERVERHOSTOVERRIDE", &user.peer_tls_host);
        }
        if network.has_mutual_tls {
            variables.set("CORE_PEER_TLS_CLIENTAUTHREQUIRED", "true");
            variables.set(
                "CORE_PEER_TLS_CLIENTCERT_FILE",
                &user_file("tls/client.crt"),
            );
            variables.set("CORE_PEER_TLS_CLIENTKEY_FILE", &user_file("tls/client.key"));
        }
        let orderer = forwards
            .iter()
            .find(|forward| forward.role == Some(Role::Orderer));
        if let Some(orderer) = orderer
            && let Some(orderer_roots) = &user.orderer_tls_roots
        {
            variables.set("ORDERER_ADDRESS", &local_address(orderer));
            variables.set("ORDERER_CA", &absolute_path(orderer_roots));
        }

        variables.begin_group("gateway applications, as in fabric-samples");
        variables.set("PEER_ENDPOINT", &gateway_address);
        variables.set("PEER_HOST_ALIAS", &user.peer_tls_host);
        variables.set("TLS_CERT_PATH", &tls_roots);
        variables.set("MSP_ID", &org.msp_id);
        variables.set("CERT_DIRECTORY_PATH", &user_file("msp/signcerts"));
        variables.set("KEY_DIRECTORY_PATH", &user_file("msp/keystore"));

        if let Some(ca) = org_forwards().find(|forward| forward.is_for_fabric_ca()) {
            variables.begin_group("fabric-ca-client");
            variables.set(
                "FABRIC_CA_CLIENT_URL",
                &format!("https://{}", local_address(ca)),
            );
            variables.set("FABRIC_CA_CLIENT_TLS_CERTFILES", &tls_roots);
        }
        variables
    }

    /// Starts a group of variables. `readers` names the programs that read them.
    fn begin_group(&mut self, readers: &'static str) {
        self.groups.push(Group {
            readers,
            variables: Vec::new(),
        });
    }

    /// Adds a variable to the last group.
    fn set(&mut self, name: &str, value: &str) {
        if let Some(group) = self.groups.last_mut() {
            group.variables.push((name.to_owned(), value.to_owned()));
        }
    }

    /// The name and value of every variable.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&String, &String)> {
        self.groups
            .iter()
            .flat_map(|group| &group.variables)
            .map(|(name, value)| (name, value))
    }

    /// The variables as a shell's `export` commands, with a comment above each group.
    pub(super) fn for_shell(&self) -> String {
        let mut text = String::new();
        for Group { readers, variables } in &self.groups {
            text += &format!("# For {readers}\n");
            for (name, value) in variables {
                text += &format!("export {name}={}\n", shell_quoted(value));
            }
        }
        text
    }
}

fn absolute_path(path: &Path) -> String {
    let absolute = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    absolute.display().to_string()
}

fn local_address(forward: &PortForward) -> String {
    format!("{LOCALHOST}:{}", forward.port)
}
