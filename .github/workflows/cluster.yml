# Runs a command with a new kind cluster. ci.yml and nightly.yml call this workflow.
name: Cluster

on:
  workflow_call:
    inputs:
      command: {type: string, required: true}
      machines: {type: boolean, default: false, description: several machines with ipvs}
      services: {type: boolean, default: false, description: what the part `extra` needs}

permissions:
  contents: read

defaults:
  run:
    shell: bash # with pipefail

jobs:
  kind:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    env:
      KUBECONFIG: ${{ github.workspace }}/kubeconfig
      FABKUBE_STRICT_TESTS: "1"
    steps:
      - uses: actions/checkout@9c091bb21b7c1c1d1991bb908d89e4e9dddfe3e0 # v7.0.0
        with: {persist-credentials: false}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version: "1.26", cache: false}
      - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
        # These commands build with different profiles.
        with:
          key: ${{ contains(inputs.command, 'just e2e') && 'e2e' || 'it' }}
      - name: Configure several machines with ipvs
        if: inputs.machines
        run: cargo run --locked --release --package fabkube -- cluster kind --workers 3 >"$RUNNER_TEMP/kind.yaml"
      - uses: helm/kind-action@ef37e7f390d99f746eb8b610417061a60e82a6cc # v1.14.0
        with:
          cluster_name: kind
          # The default is 1.35.0, which may not restart a container beside a sidecar (kubernetes#137146).
          node_image: kindest/node:v1.34.3
          config: ${{ inputs.machines && format('{0}/kind.yaml', runner.temp) || '' }}
      - run: sudo apt-get update && sudo apt-get install --yes age just
      - name: Download Fabric
        run: |
          .github/download-fabric 3.1.5 "$RUNNER_TEMP/fabric"
          echo "FABKUBE_FABRIC_BIN=$RUNNER_TEMP/fabric/bin" >>"$GITHUB_ENV"
      - name: Download Fabric CA
        if: inputs.services
        run: |
          .github/download-fabric-ca "$RUNNER_TEMP/ca"
          echo "FABKUBE_FABRIC_CA_BIN=$RUNNER_TEMP/ca/bin" >>"$GITHUB_ENV"
      - name: Install Gateway API and Traefik
        if: inputs.services
        run: |
          kubectl apply --server-side -f https://github.com/kubernetes-sigs/gateway-api/releases/download/v1.6.1/standard-install.yaml
          echo FABKUBE_TRAEFIK_IMAGE=docker.io/library/traefik:v3.7.1 >>"$GITHUB_ENV"
      - name: Install Argo CD, Helm and rclone
        if: inputs.services
        run: |
          "$CONDA/bin/conda" create --yes --prefix "$RUNNER_TEMP/gitops" --override-channels --channel conda-forge \
            argocd-cli=3.4.3 kubernetes-helm=4 kustomize rclone redis-server
          sudo ln -sf "$RUNNER_TEMP/gitops/bin/"{helm,rclone} /usr/local/bin/
          echo "FABKUBE_ARGO_CD_BIN=$RUNNER_TEMP/gitops/bin" >>"$GITHUB_ENV"
      - name: Install External Secrets and Vault
        if: inputs.services
        run: |
          .github/install-secret-store "$RUNNER_TEMP/vault" >>"$GITHUB_ENV"
          echo "$RUNNER_TEMP/vault" >>"$GITHUB_PATH"
      - name: Install Argo Workflows, Fabric 1.4 and PIVT
        if: inputs.services
        run: |
          kubectl create namespace argo
          kubectl -n argo apply --server-side -f https://github.com/argoproj/argo-workflows/releases/download/v4.0.5/install.yaml
          .github/download-fabric 1.4.12 "$RUNNER_TEMP/fabric-1"
          echo "FABKUBE_FABRIC_1_BIN=$RUNNER_TEMP/fabric-1/bin" >>"$GITHUB_ENV"
          git clone --depth 1 https://github.com/hyfen-nl/PIVT "$RUNNER_TEMP/pivt"
          echo "FABKUBE_PIVT=$RUNNER_TEMP/pivt" >>"$GITHUB_ENV"
      - name: Load a chaincode's image under its digest, for the runtime k8s
        if: inputs.services
        run: |
          image=docker.io/library/store
          CGO_ENABLED=0 go build -C tests/chaincode -o "$RUNNER_TEMP/chaincode" .
          tests/e2e/pack $image:k8s '["/usr/local/bin/chaincode"]' "$RUNNER_TEMP/chaincode"
          digest=$(docker exec kind-control-plane ctr -n k8s.io images list "name==$image:k8s" | grep -o 'sha256:[0-9a-f]*')
          for machine in $(kind get nodes); do
            docker exec "$machine" ctr -n k8s.io images tag $image:k8s "$image@$digest"
          done
          echo "FABKUBE_STORE_IMAGE=$image@$digest" >>"$GITHUB_ENV"
      - name: Test
        env:
          COMMAND: ${{ inputs.command }}
        run: bash -ec "$COMMAND"
