# A chaincode that peers start as a Kubernetes Job (`fabkube explain chaincode`).
network:
  channels:
    - name: mychannel

  chaincodes:
    - name: assets
      # Replace this with your image. It must have a digest, because the chaincode package contains it.
      image: registry.example.com/contracts/assets:1.0@sha256:9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
      path: indexes
      channels:
        - name: mychannel
