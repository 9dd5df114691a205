# fabkube chooses Fabric 3.1, because configtx.yaml uses BFT.
network:
  name: compass
