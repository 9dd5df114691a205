# Valid values other than the default, by the end of a setting's path; the longest end counts. Other settings get any value of their type.
# 31000 becomes another number for each setting. Use it if the manifests can show it, because that saves a render.
values:
  addressing: domain
  address: x31000:5984
  affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: x31000, operator: Exists}]}]}}}
  allow: [FK1160]
  operator.allow: [x31000-5874c997aba6]
  ca.enabled: false
  cli.enabled: false
  certificateDays: 7
  ca.config: {signing: {default: {expiry: 31000h}}}
  couchdb.config: {couchdb: {max_dbs_open: 31000}}
  orderer.config: &orderer-config {General: {Authentication: {TimeWindow: 31000s}}}
  orderer0.config: *orderer-config
  peer.config: &peer-config {chaincode: {executetimeout: 31000s}}
  peer0.config: *peer-config
  digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  dind.servers: org
  dockerSocket.path: /x31000.sock
  domain: x31000.example.net
  expose.type: loadBalancer
  externalSecrets.kind: SecretStore
  externalTrafficPolicy: Local
  extraContainers: &containers [{name: x31000, image: "busybox:1.37"}]
  extraEnv: [{name: X31000, value: x}]
  extraInitContainers: *containers
  extraVolumeMounts: [{name: data, mountPath: /x31000}]
  extraVolumes: [{name: x31000, emptyDir: {}}]
  heap: 128m
  host: x31000.example.net
  hostAliases: [{ip: 203.0.113.7, hostnames: [x31000.example.net]}]
  interval: 31000m
  joinBy: snapshot
  limits: {memory: 31000Mi}
  loadBalancerClass: example.net/x31000
  loadBalancerSourceRanges: [198.51.100.0/24]
  logFormat: "x31000 %{message}"
  logLevel: error
  logSpec: info:x31000=error
  namespaces.mode: per-org
  namespaces.name: fabric-x31000
  namespaces.of: {Org1: x31000}
  networkPolicies.admins: &sources [{podSelector: {matchLabels: {key: x31000}}}]
  networkPolicies.chaincodes: *sources
  networkPolicies.clients: *sources
  networkPolicies.consenters: *sources
  networkPolicies.monitoring: *sources
  patches: [{target: {kind: Service}, patch: {metadata: {annotations: {key: x31000}}}}]
  platform: linux/arm64
  podAntiAffinity: none
  podSecurityContext: {fsGroup: 31000}
  provider: disabled
  pullPolicy: Always
  registry: x31000.example.net
  replicas: 5
  requests: {cpu: 31000m}
  rollout: rolling
  runtime: k8s
  schedule: 0 4 * * *
  scrapeTimeout: 31000ms
  securityContext: {runAsGroup: 31000}
  servers: peer
  sessionAffinity: ClientIP
  size: 31000Mi
  stateDatabase: leveldb
  tolerations: [{key: x31000, operator: Exists}]
  topologySpreadConstraints: [{maxSkew: 1, topologyKey: x31000, whenUnsatisfiable: ScheduleAnyway}]
  url: https://x31000.example.net/backups
  version: 2.5.15

# The settings that are not tried, as `PATH` or `PATH in MODE`, each with its reason.
exceptions:
  custom: only the user's own templates read it
  allow: It is a permission, which changes only the messages.
  kubeContext: Only commands that connect to a cluster read it.
  backup.folder: Only `fabkube backup` reads it.
  certificates.lifetime: It applies to new certificates, and saved ones stay.
  nodePorts.range: It applies to new node ports, and saved ones stay.
  namespaces.partners: It is a permission, which only imported nodes of other companies need.
  orgs.Org1.users.alice.role: It goes into the user's certificate, which manifests have only with a `secretNamespace`.
  orgs.Org1.users.alice.attributes: The same as for `role`.
  orgs.Org1.nodes.peer0.role: A rendered node cannot change its role, so `render::roles` tries it with new nodes.
  chaincode.runtime in dind: The other runtimes need an image.
  chaincode.runtime in shared dind: The other runtimes need an image.
  chaincode.runtime in docker-socket: The other runtimes need an image.
  peer.hsm in default: &hsm Each of its keys needs the others, which the mode `hsm` sets.
  orderer.hsm in default: *hsm
  orgs.Org1.peer.hsm in default: *hsm
  orgs.Org1.nodes.peer0.hsm in default: *hsm
  orgs.Orderer.orderer.hsm in default: *hsm
  couchdb.config in other choices: &ini It is reported, but still changes a file that peers keep for their old pods.
  couchdb.logLevel in other choices: *ini
  gateway.expose.domain in nodePort: &san It applies to new certificates, and FK0313 reports saved ones.
  gateway.expose.domain in loadBalancer: *san
  ca.expose.domain in nodePort: *san
  ca.expose.domain in loadBalancer: *san
  gateway.expose.host in nodePort: *san
  gateway.expose.host in loadBalancer: *san
  ca.expose.host in nodePort: *san
  ca.expose.host in loadBalancer: *san
