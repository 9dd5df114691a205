//! The output of `fabkube cluster kind`, with and without a project.

use crate::support::Project;

#[test]
fn defaults_to_ipvs_and_needs_no_project() {
    let ran = Project::empty().run(&["cluster", "kind"]).ok();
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
    assert!(ran.stderr.contains("ipvs is deprecated"), "{}", ran.stderr);
}

#[test]
fn options_and_cluster_domain_are_applied() {
    let project = Project::empty();
    project.write("values.yaml", "clusterDomain: k8s.example");
    assert_eq!(
        project
            .run(&["cluster", "kind", "--workers", "1", "--scheduler", "lc"])
            .ok()
            .stdout,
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
        let ran = Project::empty()
            .run(&["cluster", "kind", "--proxy-mode", mode])
            .ok();
        assert!(
            ran.stdout.contains(&format!("  kubeProxyMode: {mode}\n")),
            "{}",
            ran.stdout
        );
        assert!(
            !ran.stdout.contains("Patches") && !ran.stderr.contains("ipvs"),
            "{}{}",
            ran.stdout,
            ran.stderr
        );
    }
}
