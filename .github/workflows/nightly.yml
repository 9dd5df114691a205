# The tests that ci.yml does not run for each merge.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash # with pipefail

jobs:
  parts:
    strategy:
      fail-fast: false
      matrix:
        part: [1/4, 2/4, 3/4, 4/4, extra]
    uses: ./.github/workflows/cluster.yml
    with:
      command: just e2e ${{ matrix.part }}
      machines: true
      services: ${{ matrix.part == 'extra' }}

  generated:
    uses: ./.github/workflows/cluster.yml
    with:
      command: |
        CGO_ENABLED=0 go build -C tests/chaincode -o "$RUNNER_TEMP/chaincode" .
        tests/e2e/pack store:1.0 '["/usr/local/bin/chaincode"]' "$RUNNER_TEMP/chaincode"
        .ci/run-ignored --test=it --nocapture generated::

  dry-run:
    uses: ./.github/workflows/cluster.yml
    with:
      command: FABKUBE_FULL_TESTS=1 .ci/run-ignored --test=it settings::junk

  histories:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@9c091bb21b7c1c1d1991bb908d89e4e9dddfe3e0 # v7.0.0
        with: {persist-credentials: false}
      - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
      - name: Simulate histories that no earlier night has tried
        run: FABKUBE_SEED=$((GITHUB_RUN_NUMBER * 10000)) FABKUBE_CASES=10000 cargo test --locked --package fabkube-simulation random_histories

  generator:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@9c091bb21b7c1c1d1991bb908d89e4e9dddfe3e0 # v7.0.0
        with: {persist-credentials: false}
      - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
      - name: Check that the generator alone renders the same golden files
        run: |
          cargo build --locked --package fabkube --no-default-features
          cp target/debug/fabkube "$RUNNER_TEMP/generator"
          FABKUBE_PROGRAM="$RUNNER_TEMP/generator" cargo test --locked --test it -- --include-ignored samples:: builds::

  release-binary:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@9c091bb21b7c1c1d1991bb908d89e4e9dddfe3e0 # v7.0.0
        with: {persist-credentials: false}
      - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
      - run: cargo build --locked --profile dist
      - run: FABKUBE_FULL_TESTS=1 cargo test --locked --test it --test diagnostics
        env:
          FABKUBE_PROGRAM: ${{ github.workspace }}/target/dist/fabkube

  other-programs:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@9c091bb21b7c1c1d1991bb908d89e4e9dddfe3e0 # v7.0.0
        with: {persist-credentials: false}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version: "1.26", cache: false}
      - run: sudo apt-get update && sudo apt-get install --yes libengine-pkcs11-openssl opensc prometheus softhsm2
      - run: .github/download-fabric 2.5.16 "$RUNNER_TEMP/fabric"
      - name: Build the nodes with support for HSMs, which the release lacks
        working-directory: ${{ runner.temp }}
        run: |
          git clone --depth 1 --branch v2.5.16 https://github.com/hyperledger/fabric source
          go build -C source -tags pkcs11 -ldflags '-X github.com/hyperledger/fabric/common/metadata.Version=2.5.16' \
            -o "$PWD/fabric/bin/" ./cmd/orderer ./cmd/peer
      - name: Download Fabric CA and fabric-builder-k8s
        working-directory: ${{ runner.temp }}
        run: |
          "$GITHUB_WORKSPACE/.github/download-fabric-ca" ca
          docker cp "$(docker create ghcr.io/hyperledger-labs/fabric-builder-k8s/k8s-fabric-peer:0.15.2):/opt/hyperledger/k8s_builder" builder
      - name: Allow user namespaces, which give each node its own hosts file
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
      - run: '.ci/run-ignored --test=it alerts:: fabric_ca:: hsm:: k8s_builder:: redaction::'
        env:
          FABKUBE_FABRIC_BIN: ${{ runner.temp }}/fabric/bin
          FABKUBE_FABRIC_CA_BIN: ${{ runner.temp }}/ca/bin
          FABKUBE_K8S_BUILDER_BIN: ${{ runner.temp }}/builder/bin
          FABKUBE_PKCS11_LIBRARY: /usr/lib/softhsm/libsofthsm2.so
          FABKUBE_PROMTOOL: /usr/bin/promtool
