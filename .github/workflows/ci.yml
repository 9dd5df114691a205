name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  # Each merge has its own group, because a group keeps only its newest waiting run.
  group: ci-${{ github.event.pull_request.number || github.sha }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

defaults:
  run:
    shell: bash # with pipefail

jobs:
  test:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@9c091bb21b7c1c1d1991bb908d89e4e9dddfe3e0 # v7.0.0
        with: {persist-credentials: false}
      # Pinned, because each release of Rust adds lints.
      - run: rustup default 1.95.0
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version: "1.26", cache: false}
      - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
      - run: .ci/run
        env:
          FABKUBE_STRICT_TESTS: "1"

  oldest-rust:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@9c091bb21b7c1c1d1991bb908d89e4e9dddfe3e0 # v7.0.0
        with: {persist-credentials: false}
      - run: rustup default "$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)"
      - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
      - run: cargo check --locked --all-targets

  macos:
    runs-on: macos-15
    steps:
      - uses: actions/checkout@9c091bb21b7c1c1d1991bb908d89e4e9dddfe3e0 # v7.0.0
        with: {persist-credentials: false}
      - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
      - name: Test with only Rust and the programs of macOS
        run: PATH="$(dirname "$(rustup which cargo)"):/usr/bin:/bin" cargo test --locked

  dependencies:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@9c091bb21b7c1c1d1991bb908d89e4e9dddfe3e0 # v7.0.0
        with: {persist-credentials: false}
      - uses: EmbarkStudios/cargo-deny-action@91bf2b620e09e18d6eb78b92e7861937469acedb # v2.0.17
        with:
          rust-version: stable
          arguments: --locked --workspace

  conformance:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        fabric: [1.4.12, 2.2.15, 2.4.9, 2.5.16, 3.1.5]
    steps:
      - uses: actions/checkout@9c091bb21b7c1c1d1991bb908d89e4e9dddfe3e0 # v7.0.0
        with: {persist-credentials: false}
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with: {go-version: "1.26", cache: false}
      - run: sudo apt-get update && sudo apt-get install --yes just
      - name: Download Fabric
        env:
          VERSION: ${{ matrix.fabric }}
        run: |
          .github/download-fabric "$VERSION" "$RUNNER_TEMP/fabric"
          # The Jobs drive older versions with the tools of 2.5.
          .github/download-fabric 2.5.16 "$RUNNER_TEMP/tools"
          echo "FABKUBE_TOOLS_BIN=$RUNNER_TEMP/tools/bin" >>"$GITHUB_ENV"
      - name: Allow user namespaces, which give each node its own hosts file
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - uses: Swatinem/rust-cache@6323deb102c322ba6fcbdcafc7e3dddab59af2b6 # v2.9.2
      - run: just conformance "$RUNNER_TEMP/fabric/bin"

  e2e:
    uses: ./.github/workflows/cluster.yml
    with:
      command: just e2e
