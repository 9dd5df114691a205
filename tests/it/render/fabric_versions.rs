//! How the Fabric version, the chaincode runtime and disabling TLS change the manifests.

use crate::render::values::{Objects, changes, expect, objects_without, parsed, render};
use crate::support::Project;

/// Renders another sample with its fixture's keys and blocks, without Secrets.
fn of_sample(name: &str, values: &str) -> Objects {
    let project = Project::other_sample_with_stores(name).with_values(values);
    render(&project, &["-f", "own.yaml"])
}

/// Drops the checksums, which are derived from the rest.
fn plain(objects: &Objects) -> Objects {
    objects_without(objects, " checksum/")
}

/// The changes that these values cause in a sample.
fn change(name: &str, values: &str) -> String {
    changes(
        &plain(&of_sample(name, "{}")),
        &plain(&of_sample(name, values)),
    )
}

#[test]
fn runtime_none_only_removes_docker_from_peers() {
    expect(
        &change("solo", "chaincode: {runtime: none}"),
        r#"
        Namespace/fabric
        - pod-security.kubernetes.io/audit: privileged
        - pod-security.kubernetes.io/enforce: privileged
        - pod-security.kubernetes.io/warn: privileged
        + pod-security.kubernetes.io/audit: restricted
        + pod-security.kubernetes.io/enforce: restricted
        + pod-security.kubernetes.io/warn: restricted
        ConfigMap/org1-peer-config ConfigMap/org2-peer-config
        - vm:
        - docker:
        - attachStdout: false
        - hostConfig:
        - NetworkMode: host
        - Dns: null
        - LogConfig:
        - Type: json-file
        - Config:
        - max-size: 50m
        - max-file: "5"
        - Memory: 2147483648
        - builder: docker.io/hyperledger/fabric-ccenv:1.4
        - golang:
        - runtime: docker.io/hyperledger/fabric-baseos:amd64-0.4.22
        - dynamicLink: false
        - car:
        - runtime: docker.io/hyperledger/fabric-baseos:amd64-0.4.22
        - java:
        - runtime: docker.io/hyperledger/fabric-javaenv:1.4
        - node:
        - runtime: docker.io/hyperledger/fabric-baseimage:amd64-0.4.22
        StatefulSet/org1-peer0 StatefulSet/org2-peer0
        - initContainers:
        - - name: dind
        - restartPolicy: Always
        - image: docker.io/library/docker:20.10.24-dind
        - imagePullPolicy: IfNotPresent
        - args:
        - - dockerd
        - - --host=unix:///var/run/dind/docker.sock
        - - --group=7051
        - securityContext:
        - privileged: true
        - runAsNonRoot: false
        - runAsUser: 0
        - runAsGroup: 0
        - startupProbe:
        - exec:
        - command:
        - - docker
        - - --host
        - - unix:///var/run/dind/docker.sock
        - - version
        - periodSeconds: 2
        - timeoutSeconds: 5
        - failureThreshold: 60
        - livenessProbe:
        - exec:
        - command:
        - - docker
        - - --host
        - - unix:///var/run/dind/docker.sock
        - - version
        - periodSeconds: 10
        - timeoutSeconds: 5
        - failureThreshold: 6
        - resources:
        - requests:
        - cpu: 100m
        - memory: 256Mi
        - volumeMounts:
        - - name: dind
        - mountPath: /var/run/dind
        - - name: dind-data
        - mountPath: /var/lib/docker
        - - name: CORE_VM_ENDPOINT
        - value: unix:///var/run/dind/docker.sock
        - path: /healthz
        + path: /version
        - - name: dind
        - mountPath: /var/run/dind
        - emptyDir: {}
        - - name: dind
        - emptyDir:
        - medium: Memory
        - sizeLimit: 1Mi
        - - name: dind-data
        "#,
    );
}

#[test]
fn newer_fabric_bootstraps_from_the_same_genesis_block() {
    let project = Project::other_sample_with_stores("solo");
    let old = render(&project, &["-s", "orderer/*"]);
    let new = render(&project, &["-s", "orderer/*", "--fabric-version", "2.5"]);
    expect(
        &changes(&plain(&old), &plain(&new)),
        r#"
        Service/orderer-orderer
        + - name: admin
        + port: 7053
        + protocol: TCP
        + appProtocol: https
        + targetPort: admin
        StatefulSet/orderer-orderer
        - LedgerType: file
        + MaxRecvMsgSize: 104857600
        + MaxSendMsgSize: 104857600
        - RootCAs: []
        - GenesisMethod: file
        - GenesisFile: null
        + BootstrapMethod: none
        + BootstrapFile: null
        + Admin:
        + ListenAddress: "0.0.0.0:7053"
        + TLS:
        + Enabled: true
        + Certificate: null
        + PrivateKey: null
        + ClientAuthRequired: true
        + ClientRootCAs: []
        + ChannelParticipation:
        + Enabled: true
        + MaxRequestBodySize: 100 MB
        - image: docker.io/hyperledger/fabric-orderer:1.4.12
        + image: docker.io/hyperledger/fabric-orderer:2.5.16
        - - name: ORDERER_GENERAL_GENESISMETHOD
        + - name: ORDERER_GENERAL_BOOTSTRAPMETHOD
        - - name: ORDERER_GENERAL_GENESISFILE
        + - name: ORDERER_GENERAL_BOOTSTRAPFILE
        + - name: ORDERER_CHANNELPARTICIPATION_ENABLED
        + value: "true"
        + - name: ORDERER_ADMIN_LISTENADDRESS
        + value: "0.0.0.0:7053"
        + - name: ORDERER_ADMIN_TLS_ENABLED
        + value: "true"
        + - name: ORDERER_ADMIN_TLS_CERTIFICATE
        + value: /etc/hyperledger/tls/tls.crt
        + - name: ORDERER_ADMIN_TLS_PRIVATEKEY
        + value: /etc/hyperledger/tls/tls.key
        + - name: ORDERER_ADMIN_TLS_CLIENTAUTHREQUIRED
        + value: "true"
        + - name: ORDERER_ADMIN_TLS_CLIENTROOTCAS
        + value: "[/etc/hyperledger/tls/admins.crt]"
        + - name: admin
        + containerPort: 7053
        + protocol: TCP
        "#,
    );
}

#[test]
fn dind_makes_only_peer_namespaces_privileged() {
    let project = Project::sample_with_stores();
    project.replace(
        "values.yaml",
        "network:\n",
        "chaincode: {runtime: dind}\nnamespaces: {mode: per-org}\nnetwork:\n",
    );
    project.ok("crypto renew --missing-sans");
    project.ok("channel genesis --replace --channel mychannel");
    let shown = project.stdout("show");
    assert_contains!(
        shown,
        "namespace orderer for orderer (Pod Security restricted"
    );
    assert_contains!(shown, "namespace org1 for org1 (Pod Security privileged)");
}

#[test]
fn consenters_get_a_separate_port_without_tls() {
    let rendered = |network: &str| {
        let project = Project::sample();
        project.write(
            "network.yaml",
            &format!("{network}{}", project.read("network.yaml")),
        );
        let stream = project.stdout("render --secrets omit -s orderer/* -s peer/*");
        let hosts =
            crate::support::block::addresses_in(&project, "channel-artifacts/mychannel.block");
        (plain(&parsed(&stream)), hosts)
    };
    let (with, _) = rendered("");
    let (without, hosts) = rendered("tlsEnabled: false\n");
    expect(
        &changes(&with, &without),
        r#"
        Service/orderer-orderer0 Service/orderer-orderer1 Service/orderer-orderer2
        - appProtocol: tls
        + appProtocol: grpc
        + - name: cluster
        + port: 7059
        + protocol: TCP
        + appProtocol: tls
        + targetPort: cluster
        - appProtocol: https
        + appProtocol: http
        Service/org1-peer0 Service/org1-peer1 Service/org2-peer0 Service/org2-peer1
        - appProtocol: tls
        + appProtocol: grpc
        - appProtocol: tls
        + appProtocol: grpc
        StatefulSet/orderer-orderer0 StatefulSet/orderer-orderer1 StatefulSet/orderer-orderer2
        - value: "true"
        + value: "false"
        + - name: ORDERER_GENERAL_CLUSTER_CLIENTCERTIFICATE
        + value: /etc/hyperledger/tls/tls.crt
        + - name: ORDERER_GENERAL_CLUSTER_CLIENTPRIVATEKEY
        + value: /etc/hyperledger/tls/tls.key
        + - name: ORDERER_GENERAL_CLUSTER_ROOTCAS
        + value: "[/etc/hyperledger/tls/ca.crt]"
        + - name: ORDERER_GENERAL_CLUSTER_LISTENADDRESS
        + value: "0.0.0.0"
        + - name: ORDERER_GENERAL_CLUSTER_LISTENPORT
        + value: "7059"
        + - name: ORDERER_GENERAL_CLUSTER_SERVERCERTIFICATE
        + value: /etc/hyperledger/tls/tls.crt
        + - name: ORDERER_GENERAL_CLUSTER_SERVERPRIVATEKEY
        + value: /etc/hyperledger/tls/tls.key
        + - name: cluster
        + containerPort: 7059
        + protocol: TCP
        StatefulSet/org1-peer0 StatefulSet/org1-peer1 StatefulSet/org2-peer0 StatefulSet/org2-peer1
        - value: "true"
        + value: "false"
        "#,
    );
    for host in [
        "orderer-orderer0.fabric.svc.cluster.local:7050",
        "orderer-orderer0.fabric.svc.cluster.local:7059",
    ] {
        assert!(hosts.contains(&host.to_owned()), "{hosts:?}");
    }
}

#[test]
fn genesis_block_is_only_in_orderer_namespaces() {
    let project = Project::other_sample("solo");
    project.replace(
        "values.yaml",
        "network:\n",
        "namespaces: {mode: per-org, of: {Orderer: ord}}\nnetwork:\n",
    );
    let stream = project.stdout("render --secrets redact");
    let secrets: Vec<&str> = stream
        .split("---\n")
        .filter(|text| text.contains("genesis.block:"))
        .collect();
    let [secret] = secrets.as_slice() else {
        panic!("{} Secrets", secrets.len())
    };
    assert_contains!(secret, "name: solo-genesis\n");
    assert_contains!(secret, "namespace: ord\n");
    assert_contains!(secret, "sha256:");
}
