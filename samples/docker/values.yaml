# Peers build chaincodes with Docker. Each organization shows another way to run it.
network:
  name: workshop

peer:
  stateDatabase: leveldb

orgs:
  # Each peer has its own Docker, in its pod. Without the volume, calls wait after each restart until the chaincode is built again.
  org1.example.com:
    chaincode:
      runtime: dind
      dind: {storage: {size: 10Gi}}
  # All peers of the organization share one Docker, which keeps its images on a volume.
  org2.example.com:
    chaincode:
      runtime: dind
      dind: {servers: org, storage: {size: 20Gi}}
  # The simplest form has no volume. On machines that run Docker themselves, peers can use that with `runtime: docker-socket`.
  org3.example.com:
    chaincode: {runtime: dind}
