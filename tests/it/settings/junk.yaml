# The rules of junk.rs. Keys such as `expose.host` match at every level. `0` is an item of a list, `KEY` is a key of a map, and `cpu` is
# one of its values.

# A setting is tried in the first mode that lists it, or else in the last.
modes:
- name: kafka
  sample: kafka
  sections: [kafka, zookeeper]
  values: {fabric: {version: 1.4.12}, chaincode: {runtime: none}}
- name: sources
  sample: k8s
  sections: [chaincode.registry, chaincode.platform, chaincode.buildArgs, chaincode.dind, chaincode.dockerSocket,
    orgs.Org1.chaincode.registry, orgs.Org1.chaincode.platform, orgs.Org1.chaincode.buildArgs]
  values: {}
  files:
    crypto-config.yaml: &one-peer |
      OrdererOrgs: [{Name: Orderer, Domain: example.com, EnableNodeOUs: true, Specs: [{Hostname: orderer0}]}]
      PeerOrgs: [{Name: Org1, Domain: org1.example.com, EnableNodeOUs: true, Template: {Count: 1}}]
    network.yaml: "network: {channels: [{name: mychannel}], chaincodes: [{name: store, language: node, path: store}]}"
    store/package.json: '{"scripts": {"start": "fabric-chaincode-node start"}}'
- name: external database
  sample: k8s
  sections: [couchdb.external, orgs.Org1.couchdb.external, orgs.Org1.nodes.peer0.couchdb.external]
  values: {peer: {stateDatabase: external}, couchdb: {external: {address: "couchdb:5984", existingSecret: couchdb}}}
  files: {crypto-config.yaml: *one-peer}
- name: operator
  sample: k8s
  sections: [operator]
  values: {operator: {enabled: true}, fabkube: {image: &image {repository: fabkube, tag: dev}}}
  files: {crypto-config.yaml: *one-peer}
- name: image
  sample: k8s
  sections: []
  values: {}
  files: {crypto-config.yaml: *one-peer}

# The values, at the same level, without which a setting is not used.
prerequisites:
  backup: {fabkube.image: *image}
  backup.azure: {backup.azure.url: "https://example.com/backups", backup.schedule: "@daily"}
  backup.claim: {backup.schedule: "@daily"}
  backup.s3: {backup.s3.url: "https://example.com/backups", backup.schedule: "@daily"}
  backup.schedule: {backup.claim: backups}
  ca: {ca.enabled: true}
  chaincode.dind: {chaincode.runtime: dind, chaincode.dind.servers: org}
  chaincode.dockerSocket: {chaincode.runtime: docker-socket}
  chaincode.k8s: {chaincode.runtime: k8s}
  cli: {cli.enabled: true}
  expose: {expose.type: loadBalancer}
  expose.className: {expose.type: ingress, expose.domain: example.org}
  expose.gateway: {expose.type: tlsRoute, expose.domain: example.org, expose.gateway.name: public}
  extraEnv: {extraEnv.0.name: A}
  fabkube: {fabkube.image: *image}
  hostAliases: {hostAliases.0: {ip: 203.0.113.7, hostnames: [example.org]}}
  hsm: {hsm: {library: /hsm.so, label: fabric, pinSecret: pin}}
  metrics.statsd: {metrics.provider: statsd}
  monitoring: {monitoring: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true}, dashboard: {enabled: true}}}
  namespaces.of: {namespaces.mode: per-org, namespaces.create: true}
  network.name: {fabkube.image: *image, operator.enabled: true, networkPolicies.enabled: true, backup: {claim: backups, schedule: "@daily"}}
  nodePorts: {peer.expose.type: nodePort}
  operations: {operations.tls.enabled: true}
  tolerations: {tolerations.0.key: pool}

# The settings in which fabkube need not refuse junk.
exceptions:
# Any text is valid.
- annotations.cpu
- commonAnnotations.cpu
- podAnnotations.cpu
- attributes
- buildArgs.cpu
- extraEnv.0.value
- ca.initialPassword
- couchdb.user
# The user's own machine, image, token or store decides which names exist.
- kubeContext
- backup.folder
- hsm.label
- externalSecrets.prefix
# Patches are the user's business.
- patches
# The org or node has no such component.
- Org1.orderer
- Orderer.peer
- Orderer.gateway
- Orderer.couchdb
- Orderer.chaincode
- orderer0.couchdb
- orderer0.joinBy

# The junk for the dry run. Each text is valid for some of Kubernetes' fields, and invalid for others.
nearMisses:
- "${JUNK}"
- Ju_nk
- ju/nk
- 0ju.nk
- junk-with-sixty-three-characters-which-is-the-limit-for-a-label
