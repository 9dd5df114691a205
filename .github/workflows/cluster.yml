# Runs a script of tests/cluster on a new kind cluster. ci.yml and nightly.yml call this workflow.
name: Cluster

on:
  workflow_call:
    inputs:
      command: {type: string, required: true}

permissions:
  contents: read

defaults:
  run:
    shell: bash # with pipefail

jobs:
  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    env:
      KUBECONFIG: ${{ github.workspace }}/kubeconfig
    steps:
      - uses: actions/checkout@9c091bb21b7c1c1d1991bb908d89e4e9dddfe3e0 # v7.0.0
        with: {persist-credentials: false, fetch-depth: 0}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version: "1.26", cache: false}
      - uses: helm/kind-action@ef37e7f390d99f746eb8b610417061a60e82a6cc # v1.14.0
        with:
          cluster_name: kind
          config: ${{ contains(inputs.command, 'cluster/machines') && 'tests/cluster/machines.yaml' || '' }}
      - name: Build fabkube's image, and install the binary from it
        run: |
          docker build -t fabkube:dev .
          sudo docker cp "$(docker create fabkube:dev):/usr/local/bin/fabkube" /usr/local/bin/
          kind load docker-image fabkube:dev
      - name: Build the chaincode images
        run: |
          CGO_ENABLED=0 go build -C samples/app/chaincode -o "$RUNNER_TEMP/assets/chaincode" .
          CGO_ENABLED=0 go build -C tests/chaincode -o "$RUNNER_TEMP/store/chaincode" .
          for name in assets store; do
            printf '%s\n' 'FROM scratch' 'COPY chaincode /' 'USER 65532' 'ENTRYPOINT ["/chaincode"]' |
              docker build -t "$name:1.0" -f - "$RUNNER_TEMP/$name"
          done
          kind load docker-image assets:1.0 store:1.0
      - name: Install age
        if: contains(inputs.command, 'cluster/backup')
        run: sudo apt-get update && sudo apt-get install -y age
      - name: Install Fabric 3, and build the tools image that it does not publish
        if: contains(inputs.command, 'BFT=') || contains(inputs.command, 'journeys') || contains(inputs.command, 'develop') || contains(inputs.command, 'damage')
        run: |
          mkdir "$RUNNER_TEMP/fabric" && cd "$RUNNER_TEMP/fabric"
          curl -fsSL --retry 3 https://github.com/hyperledger/fabric/releases/download/v3.1.5/hyperledger-fabric-linux-amd64-3.1.5.tar.gz | tar -xz
          echo "$PWD/bin" >>"$GITHUB_PATH"
          echo "FABRIC_CFG_PATH=$PWD/config" >>"$GITHUB_ENV"
          printf '%s\n' 'FROM hyperledger/fabric-tools:2.5.16' 'COPY bin /usr/local/bin' 'COPY config /etc/hyperledger/fabric' |
            docker build -t hyperledger/fabric-tools:3.1.5 -f - .
          kind load docker-image hyperledger/fabric-tools:3.1.5
      - if: contains(inputs.command, 'develop')
        run: go install github.com/go-delve/delve/cmd/dlv@v1.26.0
      - name: Build the previous release of fabkube, or an older commit if there is none
        if: contains(inputs.command, 'adoption')
        run: |
          git archive "$(git describe --tags --abbrev=0 --match 'v*' HEAD^ || echo HEAD~20)" | docker build -t fabkube:old -
          docker cp "$(docker create fabkube:old):/usr/local/bin/fabkube" "$RUNNER_TEMP/fabkube-old"
          echo "FABKUBE_OLD=$RUNNER_TEMP/fabkube-old" >>"$GITHUB_ENV"
      - name: ${{ inputs.command }}
        env:
          COMMAND: ${{ inputs.command }}
        run: |
          NODE_IP=$(kubectl get nodes -o jsonpath='{.items[0].status.addresses[?(@.type=="InternalIP")].address}') bash -c "$COMMAND"
