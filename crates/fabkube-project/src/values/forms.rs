//! Help for settings that users often write in another form or place, such as that of Helm charts
//! or Kubernetes.

/// Examples of correct settings, for the help about a value of the wrong type. Each entry has the
/// end of a setting's path, and the example.
pub(crate) const FORMS: &[(&str, &str)] = &[
    (
        ".image",
        "image: {repository: hyperledger/fabric-peer, tag: 2.5.16}",
    ),
    (".pullSecrets", "pullSecrets: [regcred]"),
    (".storage", "storage: {size: 10Gi, className: fast}"),
    (
        ".resources",
        "resources: {requests: {cpu: 500m}, limits: {memory: 1Gi}}",
    ),
    (
        ".buildArgs",
        "buildArgs: {GOPROXY: https://proxy.example.com}",
    ),
    (".nodeSelector", "nodeSelector: {disk: ssd}"),
    (
        ".tolerations",
        "tolerations: [{key: dedicated, operator: Exists}]",
    ),
    (
        ".topologySpreadConstraints",
        "topologySpreadConstraints: [{maxSkew: 1, topologyKey: topology.kubernetes.io/zone, \
         whenUnsatisfiable: ScheduleAnyway}]",
    ),
    (
        ".hostAliases",
        "hostAliases: [{ip: 10.0.0.1, hostnames: [db.example.com]}]",
    ),
    ("commonLabels", "commonLabels: {team: ledger}"),
    (
        "commonAnnotations",
        "commonAnnotations: {example.com/note: text}",
    ),
    (".podLabels", "podLabels: {team: ledger}"),
    (
        ".podAnnotations",
        "podAnnotations: {example.com/note: text}",
    ),
    (".expose", "expose: {type: loadBalancer}"),
    ("`namespaces", "namespaces: {name: fabric}"),
    (".extraEnv", "extraEnv: [{name: A, value: b}]"),
    (
        ".extraVolumes",
        "extraVolumes: [{name: certs, secret: {secretName: certs}}]",
    ),
    (
        ".extraVolumeMounts",
        "extraVolumeMounts: [{name: certs, mountPath: /certs}]",
    ),
    (
        ".extraContainers",
        "extraContainers: [{name: side, image: side:1}]",
    ),
    (
        ".extraInitContainers",
        "extraInitContainers: [{name: first, image: first:1}]",
    ),
    (".clients", "clients: [{ipBlock: {cidr: 10.0.0.0/8}}]"),
    (".admins", "admins: [{ipBlock: {cidr: 10.0.0.0/8}}]"),
    (".consenters", "consenters: [{ipBlock: {cidr: 10.0.0.0/8}}]"),
];

/// Keys that most Helm charts or those for Fabric have, separated by spaces, with the help to show
/// where fabkube does not know them. `KEY` in the help stands for the key that was found.
pub(crate) const HELM_KEYS: &[(&str, &str)] = &[
    (
        "affinity nodeSelector podAnnotations podLabels podSecurityContext priorityClassName \
         securityContext tolerations topologySpreadConstraints",
        "move it to `defaults.KEY` for all pods, to `orgs.<Domain>.defaults.KEY`, or to a component, such as `peer.KEY`",
    ),
    (
        "resources",
        "set it for each component: `peer.KEY`, `orderer.KEY`, `couchdb.KEY`, `chaincode.KEY`, \
         `jobs.KEY` and so on",
    ),
    (
        "serviceAccount",
        "set it for each component: `peer.KEY`, `orderer.KEY`, `chaincode.KEY`, `jobs.KEY` and so on",
    ),
    (
        "extraEnv",
        "move it to `peer.KEY`, `orderer.KEY`, `couchdb.KEY` or `chaincode.KEY`; other pods can get \
         it from `patches`",
    ),
    (
        "extraContainers extraInitContainers extraVolumeMounts extraVolumes",
        "move it to `peer.KEY` or `orderer.KEY`; other pods can get it from `patches`",
    ),
    (
        "env extraEnvVars",
        "use `extraEnv` of a component, such as `peer.extraEnv`",
    ),
    (
        "volumes volumeMounts",
        "use `extraVolumes` and `extraVolumeMounts` of `peer` or `orderer`",
    ),
    (
        "initContainers sidecars",
        "use `extraInitContainers` and `extraContainers` of `peer` or `orderer`",
    ),
    (
        "args command dnsConfig dnsPolicy envFrom lifecycle livenessProbe readinessProbe runtimeClassName \
         schedulerName startupProbe",
        "set this field of a pod with `patches` (`fabkube explain templates`)",
    ),
    (
        "imagePullSecrets pullSecrets",
        "write `image: {pullSecrets: [regcred]}` at the top level; it applies to all images",
    ),
    (
        "imagePullPolicy pullPolicy",
        "write `image: {pullPolicy: Always}` at the top level; it applies to all images",
    ),
    (
        "repository tag",
        "move it to a component, such as `peer.image.KEY`; `fabric.version` selects all of Fabric's \
         images",
    ),
    (
        "nodes orderer0 orderers peer0 peers",
        "use `peer` or `orderer` for all nodes, or `orgs.<Domain>.nodes.<Hostname>` for one",
    ),
    (
        "autoscaling replicaCount replicas",
        "each node has its own keys, so set `Count` in crypto-config.yaml; for chaincodes, use \
         `chaincode.replicas`",
    ),
    (
        "storageClass storageClassName",
        "set `defaults.storage.className` for all volumes, or `storage.className` of a component",
    ),
    (
        "fullnameOverride nameOverride",
        "use `network.name`, and `orgs.<Domain>.name` for the names of nodes",
    ),
    (
        "namespace namespaceOverride",
        "use `namespaces.name` or `-n`; for single orgs, use `namespaces.of`",
    ),
    (
        "persistence",
        "use `storage` of `peer`, `orderer` or `couchdb`",
    ),
    (
        "couchdb.enabled database leveldb peer.couchdb stateDatabase",
        "set `peer.stateDatabase` to `couchdb` (the default) or `leveldb`",
    ),
    ("containerSecurityContext", "write `securityContext`"),
    ("logLevel", "use `logSpec` of `peer` or `orderer`"),
    (
        "ingress",
        "use `peer.expose` and `orderer.expose` (`fabkube explain exposure`)",
    ),
    (
        "global",
        "use `image` for all images, `defaults` for all pods, and `peer.storage` for volumes",
    ),
    (
        "service",
        "to expose nodes, use `peer.expose` (`fabkube explain exposure`); `patches` can change other \
         fields of Services",
    ),
    ("metrics serviceMonitor", "use `monitoring.serviceMonitor`"),
    (
        "pdb podDisruptionBudget rbac",
        "remove it: fabkube renders these objects where they are needed",
    ),
    (
        "extraDeploy extraManifests extraObjects",
        "put these manifests into the project's folder `templates`",
    ),
];
