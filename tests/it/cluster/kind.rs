//! The output of `fabkube cluster kind`, with and without a project.

use crate::support::Project;

#[test]
fn defaults_to_ipvs_and_needs_no_project() {
    let ran = Project::empty().ok("cluster kind");
    assert_eq!(
        ran.stdout,
        "kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
networking:
  kubeProxyMode: ipvs
kubeadmConfigPatches:
  - |
    apiVersion: kubeproxy.config.k8s.io/v1alpha1
    kind: KubeProxyConfiguration
    ipvs:
      scheduler: rr
nodes:
  - role: control-plane
"
    );
    assert_contains!(ran.stderr, "ipvs is deprecated");
}

#[test]
fn options_and_cluster_domain_are_applied() {
    let project = Project::empty();
    project.write("values.yaml", "clusterDomain: k8s.example");
    assert_eq!(
        project.stdout("cluster kind --workers 1 --scheduler lc"),
        "kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
networking:
  kubeProxyMode: ipvs
kubeadmConfigPatches:
  - |
    apiVersion: kubeproxy.config.k8s.io/v1alpha1
    kind: KubeProxyConfiguration
    ipvs:
      scheduler: lc
  - |
    kind: ClusterConfiguration
    networking:
      dnsDomain: k8s.example
nodes:
  - role: control-plane
  - role: worker
"
    );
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
