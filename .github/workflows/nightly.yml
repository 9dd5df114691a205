# The cluster tests that ci.yml does not run for each merge.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  cluster:
    strategy:
      fail-fast: false
      matrix:
        command:
          - tests/cluster/run raft bft
          - PER_ORG=yes tests/cluster/apply rows
          - PIPE=scripts tests/cluster/apply rows
          - PIPE=image tests/cluster/apply rows
          - tests/cluster/pipe restart_all crash_and_undo two_pipes beside_apply old_pipeline three_ways
          - tests/cluster/apply kills
          - tests/cluster/apply adoption last_org
          - tests/cluster/platform helm_chart overlay quota
          - OPERATOR=yes tests/cluster/platform helm_chart overlay
          - tests/cluster/environments deploy strangers destroy_one
          - tests/cluster/journeys upgrade takeover parties snapshot
          - tests/cluster/ledger keys invalid calls index
          - tests/cluster/keys revoke new_keys new_cas
          - BFT=yes tests/cluster/keys revoke new_keys new_cas
          - KILLS=yes tests/cluster/keys revoke new_keys new_cas
          - NODE_OUS=false tests/cluster/keys revoke new_keys new_cas
          - tests/cluster/old-pipeline orderer_keys peer_keys new_cas
          - BFT=yes ALL=yes tests/cluster/old-pipeline orderer_keys peer_keys new_cas
          - tests/cluster/consortium found chaincode upgrade stale admit revoke expel new_cas
          - MUTUAL_TLS=yes tests/cluster/consortium found chaincode upgrade stale admit revoke expel new_cas
          - tests/cluster/develop watch connect debug logs invoke
          - tests/cluster/machines no_default_class placement balance drain death
          - tests/cluster/chaos 30
          - tests/cluster/damage rows
          - BFT=yes tests/cluster/damage rows
          - tests/cluster/backup folder lost_laptop refusals interruption large schedule
          - tests/cluster/speed small large
    uses: ./.github/workflows/cluster.yml
    with:
      command: ${{ matrix.command }}
