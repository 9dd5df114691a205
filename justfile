# What CI does.
check:
    .ci/run

# Run the unit tests, the planner's tests, the expected reports and the golden files.
quick:
    cargo test --lib --bins --test diagnostics
    cargo test --test it -- plan:: status:: samples::

# Test the main promises on the cluster of KUBECONFIG; `1/4` to `4/4`, `extra`, `long` or a word of a name selects other tests.
e2e *names:
    tests/e2e/run {{names}}

# Build the release's archive for this machine, or for a Rust target.
package *target:
    .ci/package {{target}}

# Renew golden files, reports, snapshots and generated pages; read the diff before you commit it.
bless:
    BLESS=1 INSTA_UPDATE=always cargo test --test it --test diagnostics

# Run the conformance tests that apply to a Fabric release; `bin` is its folder with orderer, osnadmin and peer.
conformance bin:
    #!/usr/bin/env bash
    set -euo pipefail
    export FABKUBE_FABRIC_BIN={{quote(bin)}}
    version=$("$FABKUBE_FABRIC_BIN/peer" version | sed -n 's/^ Version: v\{0,1\}//p')
    # tests/it/conformance/mod.rs explains these names.
    case $version in
    1.4.*) tests=(conformance::calls:: system_channel fabric_1_4) ;;
    2.[012].*) tests=(system_channel) ;;
    2.[34].*) tests=(system_channel fabric_2_3) ;;
    2.5.*) tests=(conformance:: --skip=fabric_1_4 --skip=fabric_2_3_and_2_4 --skip=fabric_3) ;;
    3.*) tests=(conformance:: --skip=fabric_1_4 --skip=fabric_2_3_and_2_4 --skip=system_channel) ;;
    *) echo "unknown Fabric version \`$version\`" >&2; exit 2 ;;
    esac
    .ci/run-ignored --test=it --nocapture "${tests[@]}" \
        --skip=fabric_ca:: --skip=hsm:: --skip=k8s_builder::
