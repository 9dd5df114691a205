//! What the tests expect of each page. They reach its blocks only through these constants, and
//! `cargo test` compares this list with the pages, which needs no cluster.
//!
//! | line | meaning |
//! |---|---|
//! | `follow NAME 2 "Heading"` | a section with two steps; the compiler warns if no test uses `NAME` |
//! | `other 2 "Heading"` | a section that no test takes by its name, with the reason above it |
//! | `example NAME "text"` | the first code block that contains this text |

use super::sections::{Outline, Walkthrough};

pub const README: Walkthrough<1> = Walkthrough("README.md");
pub const TUTORIAL: Walkthrough<1> = Walkthrough("docs/getting-started/tutorial.md");
pub const CHANGES: Walkthrough<5> = Walkthrough("docs/getting-started/changes.md");

/// Defines a module with constants for each page, and the list `OUTLINES`.
macro_rules! outlines {
    ($($page:ident $file:literal {
        $(follow $section:ident $count:literal $heading:literal;)*
        $(other $other_count:literal $other_heading:literal;)*
        $(example $example:ident $text:literal;)*
    })*) => {
        $(pub mod $page {
            use crate::pages::sections;
            $(pub const $section: sections::Section<$count> =
                sections::Section { file: $file, heading: $heading };)*
            $(pub const $example: sections::Example =
                sections::Example { file: $file, text: $text };)*
        })*

        // This repeats the literals, because it must not count as a use of the constants.
        const OUTLINES: &[Outline] = &[$(Outline {
            file: $file,
            sections: &[$(($heading, $count),)* $(($other_heading, $other_count),)*],
            examples: &[$($text),*],
        }),*];
    };
}

outlines! {
    apply "docs/guides/apply.md" {
        follow NEED_APPLY 1 "Changes that need `fabkube apply`";
        follow SNAPSHOT 1 "Start a peer from a snapshot";
    }
    backup "docs/guides/backup.md" {
        follow BACK_UP 4 "Back up";
        follow RESTORE 3 "Restore";
        follow CHOOSE_STORE 2 "Choose a store";
        follow OTHER_VOLUMES 4 "Move to other volumes";
    }
    backup_format "docs/internals/backup-format.md" {
        example RECOVERY "backup=$1 key=$2";
    }
    certificates "docs/guides/certificates.md" {
        follow RENEW 1 "Renew by hand";
        follow RENEW_CA 1 "Renew a CA";
        // The test sets its own lifetimes.
        other 1 "Choose a lifetime";
    }
    chaincode "docs/guides/chaincode.md" {
        follow ADD 2 "Add a chaincode";
        // The tests have no registry.
        other 1 "Build from source";
    }
    channels "docs/guides/channels.md" {
        follow SIGN_OFFLINE 4 "Sign an update offline";
        follow OUTDATED_BLOCK 1 "If a genesis block no longer matches configtx.yaml";
        // `members` runs this network.
        other 7 "Auditors and members without peers";
        example SECOND_CHANNEL "name: trade";
    }
    ci "docs/getting-started/ci.md" {
        follow CHANGE 1 "Deploy a change";
        follow START_AGAIN 2 "Start an environment again";
        // The tests follow these with `CHANGE.earlier_steps()`.
        other 2 "Set up the pipeline";
    }
    clients "docs/guides/clients.md" {
        follow IDENTITY 3 "1. Get an identity";
        follow PROFILES 1 "Connection profiles for older SDKs";
    }
    damage "docs/guides/damage.md" {
        follow RECOVER 1 "Recover from damage";
        follow LOST_MACHINE 3 "Replace a lost machine";
        follow DELETED_CLAIM 4 "A deleted claim";
        follow LOST_BLOCKS 1 "The orderers have lost blocks";
    }
    environments "docs/guides/environments.md" {
        follow FIRST 1 "Make your network an environment";
        follow ADD 2 "Add an environment";
        follow OWN_CHANNELS 1 "Give an environment its own channels or chaincodes";
        // It starts a new project, and needs no cluster.
        other 9 "Make staging smaller";
    }
    exposure "docs/guides/exposure.md" {
        follow EXPOSE 4 "Expose nodes";
        follow NODE_PORTS 1 "Node ports";
    }
    fabric_ca "docs/guides/fabric-ca.md" {
        follow SWITCH_ON 2 "1. Switch on the CA servers";
        follow LOG_IN 2 "2. Log in as registrar";
        follow ENROLL 1 "3. Register and enroll a user";
        follow REVOKE 1 "Revoke a user";
    }
    gitops "docs/guides/gitops.md" {
        follow KUSTOMIZE 2 "Deploy with Argo CD, Flux or Kustomize";
        follow PIPELINE 1 "Deploy with kubectl in a pipeline";
        // The cluster has no Flux.
        other 1 "Encrypt the Secrets for Flux";
        // `gitops::helm` runs `HELM_UPGRADE` from this section.
        other 2 "Deploy as a Helm chart";
        example RENDER "--output-dir deploy";
        example APPLICATION "kind: Application";
        example HELM_UPGRADE "helm upgrade";
    }
    keys "docs/guides/keys.md" {
        follow NAMED_USERS 2 "Add named users";
        follow NODE_OUS 1 "Add NodeOUs";
    }
    leak "docs/guides/leak.md" {
        follow REVOKE 1 "1. Revoke or replace it";
        follow APPLY 1 "2. Apply it";
        follow SECRET_STORE 2 "With a secret store";
        follow REPLACE_CA 1 "Replace a CA";
    }
    ledger "docs/guides/ledger.md" {
        follow FAILURE 1 "Why a transaction failed";
        follow APPROVALS 1 "Approvals that wait for a commit";
        follow HISTORY 1 "Keys and their history";
    }
    migrate "docs/guides/migrate.md" {
        follow COMPARE 2 "Compare your files with the channels";
        follow COPY 6 "Copy the data";
        follow REPLACE 3 "Replace the nodes";
        follow LEAVE 2 "Leave fabkube";
        follow FROM_PIVT 1 "Move from PIVT's Helm charts";
        follow WORKFLOWS 2 "Keep using Argo Workflows";
        // It needs the files of another project.
        other 1 "Move from test-network";
        example CHAINCODE "name: store";
    }
    monitoring "docs/guides/monitoring.md" {
        follow TLS 1 "TLS";
        follow FASTER 1 "Make a network faster";
        // The cluster has no Prometheus Operator.
        other 2 "Monitor and tune a network with Prometheus metrics";
    }
    operator "docs/guides/operator.md" {
        follow DEPLOY 2 "Deploy";
        // The tests pack the program under test.
        other 1 "Build the image";
    }
    own_ca "docs/guides/own-ca.md" {
        follow SET_UP 1 "Set up";
        follow ADD_NODE 1 "Get certificates for a new node";
        follow RENEW 1 "Renew certificates";
        follow EXPOSE 2 "Expose a node";
        follow REPLACE_KEY 2 "Replace a key";
        follow REVOKE 1 "Revoke a user";
    }
    parties "docs/guides/parties.md" {
        follow CHANGES_OF_OTHERS 1 "When the others change the channel";
        follow JOIN_WITHOUT_FABKUBE 5 "Join the channel of a company without fabkube";
        follow ADMIT_WITHOUT_FABKUBE 1 "Admit a company without fabkube";
        follow JOIN 5 "Join a running channel";
        follow FOUND 3 "Create a channel together";
        // It uses the default namespace. `follower` and `consortium` take the same route.
        other 11 "Follow a channel";
    }
    private_data "docs/guides/private-data.md" {
        example COLLECTION "name: prices";
    }
    production "docs/guides/production.md" {
        follow NAMESPACE_PER_ORG 2 "One namespace per organization";
    }
    security "docs/guides/security.md" {
        follow POLICIES 2 "Network policies";
        follow EGRESS 1 "Allow egress in a namespace that denies it";
        follow TUNNELS 1 "Allow the tunnels of Linkerd and Istio ambient";
        follow MUTUAL_TLS 1 "Mutual TLS";
        follow VAULT 3 "Keep Secrets in Vault or a cloud";
        follow POD_SECURITY 1 "Pod Security";
    }
    settings "docs/guides/settings.md" {
        follow RESOURCES 2 "Set CPU and memory: resource requests and limits";
        follow COMMAND_LINE 1 "Set values on the command line";
        follow EDITOR 1 "Let your editor check the file";
        example LOGGING "logSpec: warning";
        example MESH "sidecar.istio.io";
        example PROXY "NO_PROXY";
        example IPV6 "[::]";
    }
    teardown "docs/guides/teardown.md" {
        follow STOP 1 "Stop a network, keep its data";
        follow DELETE 1 "Delete a network and its data";
        follow START_AGAIN 1 "Start again";
        follow REMOVED_NODE 1 "Delete the volumes of a removed node";
    }
    troubleshoot "docs/guides/troubleshoot.md" {
        follow FIRST_LOOK 1 "Troubleshoot";
        follow SILENT_CHAINCODE 1 "A chaincode does not answer";
        follow RESTART 1 "Restart a node";
        follow TLS_ERRORS 1 "TLS and `x509` errors";
        example RIGHTS "pods/portforward";
    }
    upgrade "docs/guides/upgrade.md" {
        follow UPGRADE 1 "Upgrade Fabric";
        follow GO_BACK 1 "Go back";
    }
}

pub fn pages_fit_their_tests() {
    let differences: Vec<String> = OUTLINES
        .iter()
        .flat_map(Outline::differences)
        .chain(README.difference())
        .chain(TUTORIAL.difference())
        .chain(CHANGES.difference())
        .collect();
    assert!(
        differences.is_empty(),
        "update {}, and the tests that follow these pages:\n{}",
        file!(),
        differences.join("\n")
    );
}
