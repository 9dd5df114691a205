# Each organization has its own namespace: `ord` for the orderers, and `org1` for the peers of Org1, like its name.
network:
  name: apart

namespaces:
  mode: per-org
  of: {Orderer: ord}
  create: true # no other application runs in these namespaces
