# The networks on which the tests try settings. Each setting must be in the `sections` of a mode that turns its component on.

- name: default
  sample: k8s
  sections: [network, kubeContext, commonLabels, commonAnnotations, fabric, addressing, clusterDomain, mutualTls, allow, certificates, namespaces,
    nodePorts, openshift, image, defaults, peer, orderer, gateway, couchdb, chaincode, operations, connectionProfile, administrators, jobs, patches,
    protectVolumes, custom, networkPolicies.enabled, monitoring.serviceMonitor.enabled, monitoring.prometheusRule.enabled, monitoring.dashboard.enabled,
    fabkube.image.repository, operator.allow, backup.keep, orgs.Org1.name, orgs.Org1.defaults, orgs.Org1.peer, orgs.Org1.gateway,
    orgs.Org1.couchdb, orgs.Org1.chaincode, orgs.Org1.nodes, orgs.Org1.users, orgs.Org1.orderer, orgs.Orderer.orderer,
    orgs.Orderer.nodes.orderer0.joinBy, orgs.Orderer.nodes.orderer0.stateDatabase, orgs.Orderer.nodes.orderer0.config]
  values: {}
  files: &one-peer
    crypto-config.yaml: &crypto-config |
      OrdererOrgs: [{Name: Orderer, Domain: example.com, EnableNodeOUs: true, Specs: [{Hostname: orderer0}]}]
      PeerOrgs: [{Name: Org1, Domain: org1.example.com, EnableNodeOUs: true, Template: {Count: 1}}]
    network.yaml: |
      network:
        channels: [{name: mychannel}]
        chaincodes: [{name: assets, image: "assets:1.0@sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"}]

- name: optional components
  sample: k8s
  sections: [networkPolicies, externalSecrets, operations, monitoring, ca, cli, fabkube, operator, backup.folder, orgs.Org1.ca, orgs.Org1.cli]
  values:
    networkPolicies: {enabled: true}
    externalSecrets: {store: vault}
    operations: {tls: {enabled: true}}
    monitoring: {serviceMonitor: {enabled: true}, prometheusRule: {enabled: true}, dashboard: {enabled: true}}
    ca: {enabled: true}
    cli: {enabled: true}
    fabkube: {image: {repository: fabkube, tag: dev}}
    operator: {enabled: true}
  files: *one-peer

- name: k8s
  sample: k8s
  sections: [chaincode]
  values: {chaincode: {runtime: k8s}}
  files: *one-peer

- name: dind
  sample: k8s
  sections: [chaincode, chaincode.dind.storage.className]
  values: {chaincode: {runtime: dind}}
  files: &sources
    crypto-config.yaml: *crypto-config
    network.yaml: "network: {channels: [{name: mychannel}], chaincodes: [{name: store, language: node, path: chaincode/store}]}"
    chaincode/store/package.json: '{"scripts": {"start": "fabric-chaincode-node start"}}'

- name: kafka
  sample: kafka
  sections: [kafka, zookeeper, networkPolicies]
  values: {networkPolicies: {enabled: true}, fabric: {version: 1.4.12}, chaincode: {runtime: none}}

- name: shared dind
  sample: k8s
  sections: [chaincode]
  values:
    chaincode: {runtime: dind, dind: {servers: org}}
  files: *sources

- name: docker-socket
  sample: k8s
  sections: [chaincode]
  values:
    chaincode: {runtime: docker-socket}
  files: *sources

- name: built images
  sample: k8s
  sections: [chaincode.registry, chaincode.platform, chaincode.buildArgs]
  values:
    chaincode: {runtime: ccaas}
  files: *sources

- name: nodePort
  sample: k8s
  sections: [peer.expose, orderer.expose, gateway.expose, ca.expose]
  values:
    peer: &nodePort {expose: {type: nodePort, domain: example.net}}
    orderer: *nodePort
    gateway: *nodePort
    orgs: {Org1: {ca: {enabled: true}}}
    ca: {expose: {type: nodePort, domain: example.net}}
  files: *one-peer

- name: loadBalancer
  sample: k8s
  sections: [peer.expose, orderer.expose, gateway.expose, ca.expose]
  values:
    peer: &loadBalancer {expose: {type: loadBalancer, domain: example.net}}
    orderer: *loadBalancer
    gateway: *loadBalancer
    orgs: {Org1: {ca: {enabled: true}}}
    ca: {expose: {type: loadBalancer, domain: example.net}}
  files: *one-peer

- name: ingress
  sample: k8s
  sections: [peer.expose, orderer.expose, gateway.expose, ca.expose]
  values:
    peer: &ingress {expose: {type: ingress, domain: example.net}}
    orderer: *ingress
    gateway: *ingress
    orgs: {Org1: {ca: {enabled: true}}}
    ca: {expose: {type: ingress, domain: example.net}}
  files: *one-peer

- name: tlsRoute
  sample: k8s
  sections: [peer.expose, orderer.expose, gateway.expose, ca.expose]
  values:
    peer: &tlsRoute {expose: {type: tlsRoute, domain: example.net, gateway: {name: edge}}}
    orderer: *tlsRoute
    gateway: *tlsRoute
    orgs: {Org1: {ca: {enabled: true}}}
    ca: {expose: {type: tlsRoute, domain: example.net, gateway: {name: edge}}}
  files: *one-peer

- name: other choices
  sample: k8s
  sections: [couchdb, peer.metrics, orderer.metrics, gateway.sessionAffinityTimeoutSeconds, namespaces.name, namespaces.of]
  values:
    namespaces: {create: true, mode: per-org}
    peer: {stateDatabase: external, metrics: &statsd {provider: statsd, statsd: {address: "statsd:8125"}}}
    orderer: {metrics: *statsd}
    couchdb: {external: {address: "couchdb:5984", existingSecret: couchdb}}
    gateway: {sessionAffinity: ClientIP}
  files: *one-peer

- name: overruled
  sample: k8s
  sections: [defaults.podSecurityContext, peer.securityContext, peer.image.tag, defaults.podAntiAffinity, chaincode.podAntiAffinity,
    orgs.Org1.defaults.podAntiAffinity]
  values:
    defaults: {affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, labelSelector: {}}]}}}
    openshift: {enabled: true}
    peer: {image: {digest: "sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"}}
  files: *one-peer

- name: own image
  sample: k8s
  sections: [jobs, operator.allow, backup.claim, backup.schedule, backup.keep]
  values:
    fabkube: {image: {repository: fabkube, tag: dev}}
    backup: {schedule: 0 3 * * *, claim: backups}
  files: *one-peer

- name: s3
  sample: k8s
  sections: [backup.s3]
  values:
    fabkube: {image: {repository: fabkube, tag: dev}}
    backup: {schedule: 0 3 * * *, s3: {url: "https://example.net/backups"}}
  files: *one-peer

- name: azure
  sample: k8s
  sections: [backup.azure]
  values:
    fabkube: {image: {repository: fabkube, tag: dev}}
    backup: {schedule: 0 3 * * *, azure: {url: "https://example.net/backups"}}
  files: *one-peer

- name: hsm
  sample: k8s
  sections: [peer.hsm, orderer.hsm, orgs.Org1.peer.hsm, orgs.Org1.nodes.peer0.hsm, orgs.Orderer.orderer.hsm]
  values:
    peer: &hsm {hsm: {library: /hsm.so, label: fabric, pinSecret: pin}}
    orderer: *hsm
  files: *one-peer
