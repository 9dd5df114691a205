//! The output of `fabkube cluster kind`, with and without a project.

use crate::support::Project;
use insta::assert_snapshot;

#[test]
fn defaults_to_ipvs_and_needs_no_project() {
    let ran = Project::empty().ok("cluster kind");
    assert_snapshot!(ran.stdout);
    assert_contains!(ran.stderr, "ipvs is deprecated");
}

#[test]
fn options_and_cluster_domain_are_applied() {
    let project = Project::empty();
    project.write("values.yaml", "clusterDomain: k8s.example");
    assert_snapshot!(project.stdout("cluster kind --workers 1 --scheduler lc"));
}

#[test]
fn nftables_and_iptables_have_no_scheduler_or_warning() {
    for mode in ["nftables", "iptables"] {
        let ran = Project::empty().ok(&format!("cluster kind --proxy-mode {mode}"));
        assert_contains!(ran.stdout, &format!("  kubeProxyMode: {mode}\n"));
        assert_lacks!(ran.stdout, "Patches");
        assert_lacks!(ran.stderr, "ipvs");
    }
}
