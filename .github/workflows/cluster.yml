# Runs a command with a new kind cluster. ci.yml and nightly.yml call this workflow.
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
    timeout-minutes: 240
    env:
      KUBECONFIG: ${{ github.workspace }}/kubeconfig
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
        if: contains(inputs.command, 'long')
        run: cargo run --locked --release --package fabkube -- cluster kind --workers 3 >"$RUNNER_TEMP/kind.yaml"
      - uses: helm/kind-action@ef37e7f390d99f746eb8b610417061a60e82a6cc # v1.14.0
        with:
          cluster_name: kind
          # The default is 1.35.0, which may not restart a container beside a sidecar (kubernetes#137146).
          node_image: kindest/node:v1.34.3
          config: ${{ contains(inputs.command, 'long') && format('{0}/kind.yaml', runner.temp) || '' }}
      - run: sudo apt-get update && sudo apt-get install --yes just
      - name: Download Fabric
        run: |
          .github/download-fabric 3.1.5 "$RUNNER_TEMP/fabric"
          echo "FABKUBE_FABRIC_BIN=$RUNNER_TEMP/fabric/bin" >>"$GITHUB_ENV"
      - name: Download Fabric CA
        if: contains(inputs.command, 'long')
        run: |
          .github/download-fabric-ca "$RUNNER_TEMP/ca"
          echo "FABKUBE_FABRIC_CA_BIN=$RUNNER_TEMP/ca/bin" >>"$GITHUB_ENV"
      - name: Install Gateway API and Traefik
        if: contains(inputs.command, 'long')
        run: |
          kubectl apply --server-side -f https://github.com/kubernetes-sigs/gateway-api/releases/download/v1.6.1/standard-install.yaml
          echo FABKUBE_TRAEFIK_IMAGE=docker.io/library/traefik:v3.7.1 >>"$GITHUB_ENV"
      - name: Install Argo CD, Helm, rclone and age
        if: contains(inputs.command, 'long')
        run: |
          "$CONDA/bin/conda" create --yes --prefix "$RUNNER_TEMP/gitops" --override-channels --channel conda-forge \
            argocd-cli=3.4.3 kubernetes-helm=4 kustomize rclone redis-server
          sudo ln -sf "$RUNNER_TEMP/gitops/bin/"{helm,rclone} /usr/local/bin/
          sudo apt-get update -q && sudo apt-get install -qy age
          echo "FABKUBE_ARGO_CD_BIN=$RUNNER_TEMP/gitops/bin" >>"$GITHUB_ENV"
      - name: Install External Secrets and Vault
        if: contains(inputs.command, 'long')
        run: |
          .github/install-secret-store "$RUNNER_TEMP/vault" >>"$GITHUB_ENV"
          echo "$RUNNER_TEMP/vault" >>"$GITHUB_PATH"
      - name: Install Argo Workflows, Fabric 1.4 and PIVT
        if: contains(inputs.command, 'long')
        run: |
          kubectl create namespace argo
          kubectl -n argo apply --server-side -f https://github.com/argoproj/argo-workflows/releases/download/v4.0.5/install.yaml
          .github/download-fabric 1.4.12 "$RUNNER_TEMP/fabric-1"
          echo "FABKUBE_FABRIC_1_BIN=$RUNNER_TEMP/fabric-1/bin" >>"$GITHUB_ENV"
          git clone --depth 1 https://github.com/hyfen-nl/PIVT "$RUNNER_TEMP/pivt"
          echo "FABKUBE_PIVT=$RUNNER_TEMP/pivt" >>"$GITHUB_ENV"
      - name: Test
        env:
          COMMAND: ${{ inputs.command }}
        run: bash -ec "$COMMAND"
