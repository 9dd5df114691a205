//! Finds out whether the cluster's DNS knows the domain in the addresses of nodes.

use crate::{Cluster, Error, Script};
use fabkube_desired::DesiredNode;

/// A script that prints the cluster domain from the resolv.conf at `$2`, if that domain resolves
/// and the domain `$1` does not. It asks twice for `$1`, because a cluster can serve several
/// domains, and a single query can fail. BusyBox has no getent.
const OTHER_DOMAIN: &str = r#"
    command -v getent >/dev/null || getent() { nslookup "$2" | grep '^Name:'; }
    resolves() { getent hosts "kubernetes.default.svc.$1." >/dev/null; }
    found=$(grep '^search' "$2" | tr ' \t' '\n\n' | sed -n 's/\.$//; s/^svc\.//p' | head -n 1)
    if [ "${found:-$1}" != "$1" ] && ! resolves "$1" && resolves "$found" && ! resolves "$1"; then
        echo "$found"
    fi"#;

impl Cluster {
    /// Checks from a node's pod that `domain` is the cluster's DNS domain. Fails only if the node
    /// proves it wrong: users may lack the right to run commands in pods, and images may lack the
    /// programs.
    pub async fn check_domain(&self, node: &DesiredNode, domain: &str) -> Result<(), Error> {
        let script = Script {
            pod: &node.pod(),
            container: node.role.as_str(),
            text: OTHER_DOMAIN,
            arguments: &[domain, "/etc/resolv.conf"],
        };
        match self.exec(script).await.unwrap_or_default().trim() {
            "" => Ok(()),
            actual_domain => Err(Error::WrongClusterDomain(
                actual_domain.escape_debug().to_string(),
            )),
        }
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn a_domain_is_wrong_only_if_another_one_resolves_instead() {
        for (known, expected) in [("*.corp.", "corp\n"), ("*", ""), ("nothing", "")] {
            let script = format!(
                "getent() {{ case $2 in {known}) ;; *) return 2 ;; esac; }}
                 echo search p.svc.corp svc.corp svc.host | ({OTHER_DOMAIN})"
            );
            let arguments = ["-ec", &script, "sh", "cluster.local", "/dev/stdin"];
            let output = fabkube_fs::process::command("sh")
                .args(arguments)
                .output()
                .unwrap();
            assert_eq!(String::from_utf8_lossy(&output.stdout), expected, "{known}");
        }
    }
}
