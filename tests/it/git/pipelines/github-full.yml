# Written by `fabkube ci`, which stops if you edit it. Checksum: af1c535111600131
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
        options: ["staging", "eu.prod"]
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
          key: fabkube-${{ runner.arch }}-${{ hashFiles('net/.fabkube-version') }}
      - run: bash net/ci/fabkube.sh install_fabkube
      - if: steps.cache.outputs.cache-hit != 'true'
        uses: actions/cache/save@v5
        with:
          path: ${{ runner.temp }}/fabkube
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - run: bash net/ci/fabkube.sh check
      - if: github.event_name == 'pull_request'
        run: bash net/ci/fabkube.sh review "$GITHUB_BASE_REF" >>"$GITHUB_STEP_SUMMARY"

  schedule:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    environment: fabkube-renewal
    steps:
      - uses: actions/create-github-app-token@v3.5.0
        id: app
        with:
          client-id: ${{ secrets.APP_CLIENT_ID }}
          private-key: ${{ secrets.APP_KEY }}
      - uses: actions/checkout@v7
        with: {submodules: recursive, fetch-depth: 0, token: "${{ steps.app.outputs.token }}"}
      - uses: actions/cache/restore@v5
        id: cache
        with:
          path: ${{ runner.temp }}/fabkube
          key: fabkube-${{ runner.arch }}-${{ hashFiles('net/.fabkube-version') }}
      - run: bash net/ci/fabkube.sh install_fabkube
      - if: steps.cache.outputs.cache-hit != 'true'
        uses: actions/cache/save@v5
        with:
          path: ${{ runner.temp }}/fabkube
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - run: bash net/ci/fabkube.sh schedule
        env:
          FABKUBE_IDENTITY: ${{ secrets.FABKUBE_IDENTITY }}
          GH_TOKEN: ${{ steps.app.outputs.token }}
          AUTO_MERGE: ${{ vars.AUTO_MERGE }}

  deploy-staging:
    needs: [check]
    if: >-
      !cancelled() && needs.check.result == 'success' &&
      (github.event_name == 'push' && needs.check.result == 'success' || inputs.environment == 'staging')
    environment: "staging"
    concurrency: fabkube-staging
    permissions: {contents: write, id-token: write}
    runs-on: "self-hosted"
    steps:
      - uses: actions/checkout@v7
        with: {submodules: recursive, fetch-depth: 0}
      - uses: actions/cache/restore@v5
        id: cache
        with:
          path: ${{ runner.temp }}/fabkube
          key: fabkube-${{ runner.arch }}-${{ hashFiles('net/.fabkube-version') }}
      - run: bash net/ci/fabkube.sh install_fabkube
      - if: steps.cache.outputs.cache-hit != 'true'
        uses: actions/cache/save@v5
        with:
          path: ${{ runner.temp }}/fabkube
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - run: bash net/ci/fabkube.sh deploy staging
        env:
          FABKUBE_IDENTITY: ${{ secrets.FABKUBE_IDENTITY }}
          KUBECONFIG_BASE64: ${{ secrets.KUBECONFIG_BASE64 }}
          HOOK_SECRET: ${{ secrets.HOOK_SECRET }}
          DIGEST: ${{ inputs.digest }}
          LOSE_PRIVATE_DATA: ${{ inputs.lose_private_data }}

  deploy-eu--prod:
    needs: [check, deploy-staging]
    if: >-
      !cancelled() && needs.check.result == 'success' &&
      (github.event_name == 'push' && needs.deploy-staging.result == 'success' || inputs.environment == 'eu.prod')
    environment: "eu.prod"
    concurrency: fabkube-eu.prod
    permissions: {contents: write, id-token: write}
    runs-on: "self-hosted"
    steps:
      - uses: actions/checkout@v7
        with: {submodules: recursive, fetch-depth: 0}
      - uses: actions/cache/restore@v5
        id: cache
        with:
          path: ${{ runner.temp }}/fabkube
          key: fabkube-${{ runner.arch }}-${{ hashFiles('net/.fabkube-version') }}
      - run: bash net/ci/fabkube.sh install_fabkube
      - if: steps.cache.outputs.cache-hit != 'true'
        uses: actions/cache/save@v5
        with:
          path: ${{ runner.temp }}/fabkube
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - run: bash net/ci/fabkube.sh deploy eu.prod
        env:
          FABKUBE_IDENTITY: ${{ secrets.FABKUBE_IDENTITY }}
          KUBECONFIG_BASE64: ${{ secrets.KUBECONFIG_BASE64 }}
          HOOK_SECRET: ${{ secrets.HOOK_SECRET }}
          DIGEST: ${{ inputs.digest }}
          LOSE_PRIVATE_DATA: ${{ inputs.lose_private_data }}
