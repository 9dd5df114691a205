# A network that uses nearly all features of fabkube. Copy the settings that you need. `fabkube explain production` describes their effects,
# and docs/reference/values.md lists all settings.
#
# Before you apply the manifests, create in the cluster: the Secrets `registry` (pull credentials) and `prometheus-client` in each
# namespace, the PriorityClass `fabric`, the StorageClass `fast`, the Gateway `infra/edge`, an Ingress controller `haproxy`, and the
# Prometheus operator. Your DNS must resolve the hosts in `trade.example.org`, because pods also connect to them. Or let the cluster's DNS
# resolve them to the Services (`fabkube cluster coredns --outside`, `fabkube explain exposure`).
network:
  name: trade

# An exact patch release, so that an upgrade of fabkube does not upgrade Fabric.
fabric:
  version: 2.5.16

# Each organization has its own namespace, with its own quotas and roles: `ord` for the orderers, `org1` and `org2` for the others.
namespaces:
  mode: per-org
  of: {Orderer: ord}
  create: true # no other application runs in these namespaces

# Pods accept only connections that the network needs. Clients can still connect to nodes and Fabric CAs from anywhere, unless you set `clients`.
networkPolicies:
  enabled: true

# Your registry must have a copy of each image that `fabkube images` lists. Set a `digest` to pin an image.
image:
  registry: registry.example.com
  pullSecrets: [registry]

# The node ports of this network. Each network in the cluster needs its own range, below the ports that Kubernetes assigns automatically.
nodePorts:
  range: 30040-30079

# Dedicated machines for Fabric. The nodes of an organization run on different machines, spread over all zones.
defaults:
  nodeSelector: {workload: fabric}
  tolerations:
    - {key: workload, operator: Equal, value: fabric, effect: NoSchedule}
  podAntiAffinity: hard
  priorityClassName: fabric
  podLabels: {example.com/team: blockchain}
  podAnnotations: {example.com/runbook: "https://wiki.example.com/fabric"}
  # A partner's orderer, which has no DNS entry.
  hostAliases:
    - {ip: 203.0.113.7, hostnames: [orderer0.partner.example.net]}

orderer:
  logFormat: json
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 2Gi}
  storage: {size: 50Gi, className: fast}
  # Go frees memory before it reaches the limit, so that Kubernetes does not kill the container.
  extraEnv:
    - {name: GOMEMLIMIT, value: 1800MiB}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: ScheduleAnyway
      labelSelector: {matchLabels: {app.kubernetes.io/component: orderer}}
  # Hosts such as orderer-orderer0.trade.example.org, with a node port for each orderer. orderer0 has a fixed port (see `orgs`
  # below), which partners allow in their firewalls. fabkube chooses the other ports and saves them in fabkube.lock.
  expose: {type: nodePort, domain: trade.example.org}

peer:
  logFormat: json
  config: {chaincode: {executetimeout: 60s}}
  resources:
    requests: {cpu: "1", memory: 2Gi}
    limits: {memory: 4Gi}
  storage: {size: 200Gi, className: fast}
  extraEnv:
    - {name: GOMEMLIMIT, value: 3600MiB}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: ScheduleAnyway
      labelSelector: {matchLabels: {app.kubernetes.io/component: peer}}
  # Hosts such as org1-peer0.trade.example.org, with a load balancer for each peer.
  expose:
    type: loadBalancer
    domain: trade.example.org
    annotations: {example.com/load-balancer: internal}
    loadBalancerSourceRanges: [198.51.100.0/24]

couchdb:
  # image: {digest: "sha256:…"}
  logLevel: warning
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 2Gi}
  storage: {size: 100Gi, className: fast}

# Clients connect through a Gateway with TLS passthrough.
gateway:
  expose: {type: tlsRoute, domain: trade.example.org, gateway: {name: edge, namespace: infra, sectionName: fabric}}

# Operations ports use TLS. Only Prometheus can read metrics, with a client certificate from a separate CA.
operations:
  tls: {enabled: true, clientSecret: prometheus-client}

monitoring:
  serviceMonitor: {enabled: true, interval: 30s, labels: {release: kube-prometheus-stack}}
  prometheusRule: {enabled: true, labels: {release: kube-prometheus-stack}}
  dashboard: {enabled: true}

# Peer organizations can register and enroll users while the network runs.
ca:
  enabled: true
  storage: {className: fast}
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 256Mi}

# A pod with Fabric's command line for the administrator of each organization.
cli:
  enabled: true

# Connection profiles, for applications with older Fabric SDKs.
connectionProfile:
  enabled: true

orgs:
  example.com:
    # Orderers get their certificates from fabkube, so this organization needs no CA server.
    ca: {enabled: false}
    nodes:
      orderer0: {expose: {nodePort: 31050}}
  org2.example.com:
    # An Ingress controller with TLS passthrough. The empty list removes the source ranges set above, which only work with load balancers.
    peer:
      expose:
        type: ingress
        loadBalancerSourceRanges: []
        className: haproxy
        annotations: {haproxy.org/ssl-passthrough: "true"}
    # A load balancer that keeps the clients' IP addresses, so that each client always connects to the same peer.
    gateway:
      sessionAffinity: ClientIP
      sessionAffinityTimeoutSeconds: 3600
      expose: {type: loadBalancer, externalTrafficPolicy: Local}
    nodes:
      # This peer is not exposed, and has a larger volume.
      peer1: {expose: {type: none}, storage: {size: 400Gi}}
