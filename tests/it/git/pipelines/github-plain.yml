# Written by `fabkube ci`, which stops if you edit it. Checksum: b293a02b5dc7f285
name: fabkube
on:
  pull_request:
  push: {branches: ["main"]}
  schedule: [{cron: "17 5 * * *"}]
  workflow_dispatch:
    inputs:
      environment:
        description: The environment to deploy
        type: choice
        options: ["production"]
      digest:
        description: The digest of the destructive steps that you confirm
        type: string
      lose_private_data:
        description: Accept a possible loss of private data
        type: boolean
permissions: {contents: read}
defaults: {run: {shell: bash}}

jobs:
  check:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with: {submodules: recursive, fetch-depth: 0}
      - uses: actions/cache/restore@v5
        id: cache
        with:
          path: ${{ runner.temp }}/fabkube
          key: fabkube-${{ runner.arch }}-${{ hashFiles('.fabkube-version') }}
      - run: bash ci/fabkube.sh install_fabkube
      - if: steps.cache.outputs.cache-hit != 'true'
        uses: actions/cache/save@v5
        with:
          path: ${{ runner.temp }}/fabkube
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - run: bash ci/fabkube.sh check
      - if: github.event_name == 'pull_request'
        run: bash ci/fabkube.sh review "$GITHUB_BASE_REF" >>"$GITHUB_STEP_SUMMARY"

  schedule:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with: {submodules: recursive, fetch-depth: 0}
      - uses: actions/cache/restore@v5
        id: cache
        with:
          path: ${{ runner.temp }}/fabkube
          key: fabkube-${{ runner.arch }}-${{ hashFiles('.fabkube-version') }}
      - run: bash ci/fabkube.sh install_fabkube
      - if: steps.cache.outputs.cache-hit != 'true'
        uses: actions/cache/save@v5
        with:
          path: ${{ runner.temp }}/fabkube
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - run: bash ci/fabkube.sh schedule

  deploy-production:
    needs: [check]
    if: >-
      !cancelled() && needs.check.result == 'success' &&
      (github.event_name == 'push' && needs.check.result == 'success' || inputs.environment == 'production')
    environment: "production"
    concurrency: fabkube-production
    permissions: {contents: write, id-token: write}
    runs-on: "ubuntu-24.04"
    steps:
      - uses: actions/checkout@v7
        with: {submodules: recursive, fetch-depth: 0}
      - uses: actions/cache/restore@v5
        id: cache
        with:
          path: ${{ runner.temp }}/fabkube
          key: fabkube-${{ runner.arch }}-${{ hashFiles('.fabkube-version') }}
      - run: bash ci/fabkube.sh install_fabkube
      - if: steps.cache.outputs.cache-hit != 'true'
        uses: actions/cache/save@v5
        with:
          path: ${{ runner.temp }}/fabkube
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - run: bash ci/fabkube.sh deploy production
        env:
          FABKUBE_IDENTITY: ${{ secrets.FABKUBE_IDENTITY }}
          KUBECONFIG_BASE64: ${{ secrets.KUBECONFIG_BASE64 }}
          HOOK_SECRET: ${{ secrets.HOOK_SECRET }}
          DIGEST: ${{ inputs.digest }}
          LOSE_PRIVATE_DATA: ${{ inputs.lose_private_data }}
