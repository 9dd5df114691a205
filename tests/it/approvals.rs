//! Approvals in a ledger, and how `fabkube chaincode approvals` compares them with the files.

use crate::ledger::{Recorded, ledger};
use crate::support::forgery::{Forgery, field, pair, peer};
use crate::support::{Project, indented};
use fabkube_channel::RunningConfig;
use fabkube_desired::Desired;
use fabkube_diagnostics::{NoProgress, Problems};
use fabkube_explorer::ledger::{
    ApprovalReport, CommittedWithPolicy, LeadingDefinition, LedgerBrowser, LedgerIndex, Suggestion,
};
use fabkube_project::WrittenChaincodes;
use fabric_client::peer::CommittedDefinition;
use fabric_proto::configtx::Config;
use fabric_proto::peer::ApplicationPolicy;
use fabric_proto::rpc::lifecycle::Definition;
use prost::Message;

const APPROVE: &str = "ApproveChaincodeDefinitionForMyOrg";
const OURS_FIRST: &str = "policy: \"AND('Org1MSP.peer', 'Org2MSP.peer')\"";
const THEIRS_FIRST: &str = "policy: \"AND('Org2MSP.peer', 'Org1MSP.peer')\"";

fn collection(name: &str, first: u8, second: u8) -> String {
    format!(
        "{{name: {name}, policy: \"OR('Org{first}MSP.member', 'Org{second}MSP.member')\", \
         requiredPeerCount: 0, maxPeerCount: 1, memberOnlyRead: true, memberOnlyWrite: true}}"
    )
}

/// A project, and a ledger of Fabric 2.5 in which `store` is committed as sequence 1.
struct Case {
    project: Project,
    ledger: LedgerBrowser<Recorded>,
    /// What a peer says about committed definitions.
    committed: Vec<CommittedWithPolicy>,
}

impl Case {
    fn new() -> Self {
        let project = Project::sample_with_stores();
        let ledger = ledger("2.5.16", project.path());
        Self {
            project,
            ledger,
            committed: Vec::new(),
        }
    }

    /// The files, if `chaincodes` has these items.
    fn files_with_items(&self, items: &str) -> Desired {
        let channels = "network:\n  channels: [{name: mychannel, profile: TwoOrgs}, \
                        {name: ports, profile: TwoOrgs}]";
        let text = format!("{channels}\n  chaincodes:\n{}\n", indented(2, items));
        self.project.write("network.yaml", &text);
        let files = fabkube_project::Project::in_dir(self.project.path());
        let mut problems = Problems::new();
        let loaded = fabkube_pipeline::commands::load_wallets(&files, &|_| false, &mut problems);
        let (network, wallets) = loaded.unwrap_or_else(|_| panic!("{text}\n{problems:?}"));
        Desired::new(&network, &wallets, std::collections::BTreeSet::new())
    }

    /// The files, if `store` has these keys.
    fn files(&self, keys: &str) -> Desired {
        self.files_with_items(&store_with(keys))
    }

    fn definition(&self, keys: &str) -> Definition {
        let files = self.files(keys);
        files.chaincodes().next().unwrap().definition.clone()
    }

    /// Adds an approval that `org` sends, and that writes to the collection of `owner`.
    fn send(&mut self, org: u8, owner: u8, definition: &Definition, code: u8) {
        let sender = peer(&self.project, org);
        let hashed_write = field(2, [field(1, [1; 32]), field(3, [2; 32])].concat());
        let forgery = Forgery {
            sender: &sender,
            endorsers: vec![&sender],
            sets: field(
                3,
                pair(format!("_implicit_org_Org{owner}MSP"), hashed_write),
            ),
        };
        let arguments = [APPROVE.as_bytes(), &definition.encode_to_vec()];
        let envelope = forgery.call("_lifecycle", &arguments, |_| Vec::new());
        self.ledger.source.commit(&envelope, code);
    }

    fn approve(&mut self, org: u8, keys: &str) {
        self.send(org, org, &self.definition(keys), 0);
    }

    async fn reports(&self, files: &Desired) -> Vec<ApprovalReport> {
        self.ledger
            .with_index(&NoProgress, LedgerIndex::uncommitted_approvals)
            .await
            .unwrap()
            .into_iter()
            .map(|approval| ApprovalReport::new("mychannel", approval, files))
            .collect()
    }

    async fn only_report(&self, keys: &str) -> ApprovalReport {
        let [report] = self.reports(&self.files(keys)).await.try_into().unwrap();
        report
    }

    /// Makes `store` with these keys the committed definition, which only these orgs have approved.
    fn commit(&mut self, keys: &str, approving_orgs: &[u8]) {
        let approvals = [1, 2].map(|org| (format!("Org{org}MSP"), approving_orgs.contains(&org)));
        let committed = CommittedDefinition {
            definition: self.definition(keys),
            approvals: approvals.into(),
        };
        let config = RunningConfig::new("mychannel", Config::default());
        let policy = config.endorsement_rule(&committed.definition);
        self.committed = vec![(committed, policy)];
    }

    fn written(&self) -> WrittenChaincodes {
        WrittenChaincodes::read(&fabkube_project::Project::in_dir(self.project.path())).unwrap()
    }

    /// The leading definitions, if each of `channels` has the ledger's approvals.
    async fn leading(&self, files: &Desired, channels: &[&str]) -> Vec<LeadingDefinition> {
        let mut leading = Vec::new();
        for channel in channels {
            let approvals = (self.ledger)
                .with_index(&NoProgress, LedgerIndex::uncommitted_approvals)
                .await;
            let report = |approval| ApprovalReport::new(channel, approval, files);
            let reports: Vec<_> = approvals.unwrap().into_iter().map(report).collect();
            leading.extend(LeadingDefinition::in_channel(
                channel,
                &reports,
                &self.committed,
                files,
            ));
        }
        leading
    }

    /// The suggested entry for these `items`, if each of `channels` has the ledger's approvals.
    async fn suggestion(&self, items: &str, channels: &[&str]) -> Option<String> {
        self.suggestion_for(&self.files_with_items(items), channels)
            .await
    }

    /// The suggested entry for these `items` in the project of one org, whose partner is the other.
    async fn suggestion_at(&self, org: u8, items: &str) -> Option<String> {
        let mut files = self.files_with_items(items);
        let partner = format!("Org{}MSP", 3 - org);
        files.orgs.retain(|org| org.msp_id != partner);
        files.nodes.retain(|node| node.msp_id != partner);
        files.channels[0].external_msp_ids.insert(partner);
        self.suggestion_for(&files, &["mychannel"]).await
    }

    async fn suggestion_for(&self, files: &Desired, channels: &[&str]) -> Option<String> {
        let leading = self.leading(files, channels).await;
        let mut suggestions = Suggestion::for_definitions(&leading, files, &self.written().entries);
        assert!(suggestions.len() <= 1, "{suggestions:?}");
        Some(suggestions.pop()?.yaml)
    }
}

/// The entry of `store` in `mychannel`, with these keys.
fn store_with(keys: &str) -> String {
    let keys = indented(2, keys);
    format!("- name: store\n  image: store:1\n  channels: [mychannel]\n{keys}")
}

#[tokio::test]
async fn approvals_of_fabrics_peer_are_listed_until_their_commit_and_shown_in_words() {
    for version in ["2.5.16", "3.1.5"] {
        let cache = tempfile::tempdir().unwrap();
        let ledger = ledger(version, cache.path());
        let block_of = |function: &str| {
            let transactions = ledger.source.with_validity("VALID");
            let first = transactions.iter().find(|one| one.function == function);
            first.unwrap().height.block
        };
        let commit_block = block_of("CommitChaincodeDefinition");

        let mut shown = Vec::new();
        for (block, kind) in [(block_of(APPROVE), "approval"), (commit_block, "commit")] {
            let place = format!("{block}.0");
            let transaction = ledger.find_transaction(&place, &NoProgress).await.unwrap();
            let call = transaction.definition.unwrap();
            assert_eq!(call.title, format!("{kind} of `store` as sequence 1"));
            assert_contains!(call.lines.join("\n"), "- name: \"deals\"");
            shown.push(call.lines);
        }
        assert_eq!(shown[0], shown[1]);

        // Two organizations approve two chaincodes, and one block commits both.
        for (height, approval_count) in [(commit_block, 4), (commit_block + 1, 0)] {
            ledger.source.height.set(height);
            let approvals = ledger
                .with_index(&NoProgress, LedgerIndex::uncommitted_approvals)
                .await;
            assert_eq!(approvals.unwrap().len(), approval_count);
        }
    }
}

#[tokio::test]
async fn only_the_last_valid_approval_of_an_uncommitted_sequence_counts() {
    let mut case = Case::new();
    case.approve(2, "version: first\nsequence: 2");
    case.approve(2, "version: last\nsequence: 2");
    // An organization approves the committed sequence again to change its package.
    case.approve(2, "version: committed\nsequence: 1");
    let other = case.definition("version: other\nsequence: 2");
    case.send(2, 2, &other, 10);
    case.send(1, 2, &other, 0);

    let report = case.only_report("version: last\nsequence: 2").await;
    assert_eq!((&*report.msp_id, &*report.version), ("Org2MSP", "last"));
    assert!(report.matches_files);
    let outdated = case.only_report("version: old\nsequence: 1").await;
    assert_eq!(outdated.differences[1], "~ sequence 1 → 2");
    let withdrawal = case.only_report("version: last\nsequence: 1").await;
    assert!(withdrawal.is_withdrawal && !withdrawal.matches_files);
    let ahead = case.only_report("version: last\nsequence: 3").await;
    assert!(!ahead.is_withdrawal && !ahead.matches_files);
}

#[tokio::test]
async fn the_suggested_lines_match_and_a_mere_order_is_named() {
    let keys = |more: &str| format!("version: '2'\nsequence: 2\n{more}");
    let collections = |items: &[&str]| format!("collections: [{}]", items.join(", "));
    let (a, b) = (&collection("a", 1, 2), &collection("b", 1, 2));
    let turned_a = &collection("a", 2, 1);
    for (ours, theirs, is_only_order) in [
        (OURS_FIRST.into(), THEIRS_FIRST.into(), true),
        (collections(&[a]), collections(&[turned_a]), true),
        (collections(&[a, b]), collections(&[b, a]), true),
        (collections(&[a]), collections(&[turned_a, b]), false),
        (OURS_FIRST.into(), THEIRS_FIRST.replace("AND", "OR"), false),
        (OURS_FIRST.into(), "initRequired: false".into(), false),
    ] {
        let mut case = Case::new();
        case.approve(2, &keys(&theirs));
        let report = case.only_report(&keys(&ours)).await;
        assert!(!report.matches_files, "{theirs}");
        assert_eq!(report.differs_only_in_order, is_only_order, "{theirs}");

        // Each of our keys must be overwritten, also by a default.
        let yaml = case
            .suggestion(&store_with(&keys(&ours)), &["mychannel"])
            .await
            .unwrap();
        assert_contains!(yaml, ours.split(':').next().unwrap());
        let files = case.files_with_items(&yaml);
        assert!(case.reports(&files).await[0].matches_files, "{yaml}");
    }
}

#[tokio::test]
async fn of_two_companies_with_different_approvals_only_the_later_one_changes() {
    let [first, second] =
        [THEIRS_FIRST, OURS_FIRST].map(|policy| format!("version: '2'\nsequence: 2\n{policy}"));
    let mut case = Case::new();
    case.approve(2, &first);
    case.approve(1, &second);

    assert_eq!(case.suggestion_at(2, &store_with(&first)).await, None);
    let yaml = case.suggestion_at(1, &store_with(&second)).await.unwrap();
    assert_contains!(yaml, THEIRS_FIRST);
    assert_eq!(case.suggestion_at(1, &yaml).await, None);
    assert_eq!(
        case.leading(&case.files(&first), &["mychannel"]).await[0]
            .explanation()
            .unwrap(),
        "the approvals of `store` in `mychannel` differ; that of Org2MSP came first, so only \
         Org1MSP must change"
    );
}

#[tokio::test]
async fn a_withdrawn_approval_does_not_displace_a_later_upgrade() {
    let committed = "version: '1'\nsequence: 1";
    let upgrade = "version: '3'\nsequence: 2";
    let mut case = Case::new();
    case.commit(committed, &[1, 2]);
    case.approve(1, "version: '1'\nsequence: 2");
    let mut files = case.files(committed);
    files.orgs.retain(|org| org.msp_id != "Org1MSP");
    let leading = case.leading(&files, &["mychannel"]).await;
    assert_contains!(leading[0].explanation().unwrap(), "only if Org1MSP asks");

    case.approve(2, upgrade);

    assert_eq!(case.suggestion_at(2, &store_with(upgrade)).await, None);
    let yaml = case.suggestion_at(1, &store_with(committed)).await.unwrap();
    assert_contains!(yaml, "version: \"3\"");
}

#[tokio::test]
async fn a_new_member_gets_the_committed_definition_before_an_upgrade() {
    let committed = format!("version: '1'\nsequence: 1\n{OURS_FIRST}");
    let upgrade = "version: '2'\nsequence: 2";
    let mut case = Case::new();
    case.commit(&committed, &[1]);
    case.approve(1, upgrade);

    let unlisted = "- {name: other, version: '1', image: 'other:1', channels: [ports]}";
    let next_sequence = store_with(&committed.replace("sequence: 1", "sequence: 2"));
    for items in [unlisted, &store_with(upgrade), &next_sequence] {
        let yaml = case.suggestion_at(2, items).await.unwrap();
        assert_contains!(yaml, OURS_FIRST);
        assert_contains!(yaml, "sequence: 1");
    }
    assert_eq!(case.suggestion_at(2, &store_with(&committed)).await, None);

    case.commit(&committed, &[1, 2]);
    let yaml = case
        .suggestion_at(2, &store_with(&committed))
        .await
        .unwrap();
    assert_contains!(yaml, "sequence: 2");
}

#[tokio::test]
async fn a_chaincode_that_works_without_us_is_not_pressed_on_us() {
    let committed = "version: '1'\nsequence: 1\npolicy: \"OR('Org1MSP.peer')\"";
    let upgrade = "version: '2'\nsequence: 2";
    let mut case = Case::new();
    case.commit(committed, &[1]);
    let unlisted = "- {name: other, version: '1', image: 'other:1', channels: [ports]}";
    assert_eq!(case.suggestion_at(2, unlisted).await, None);

    case.approve(2, upgrade);
    assert_eq!(case.suggestion_at(2, &store_with(upgrade)).await, None);

    // With a policy that needs us, calls fail until we approve the committed definition.
    case.commit(&format!("version: '1'\nsequence: 1\n{OURS_FIRST}"), &[1]);
    let yaml = case.suggestion_at(2, &store_with(upgrade)).await.unwrap();
    assert_contains!(yaml, "sequence: 1");
}

#[test]
fn an_entry_can_be_appended_to_files_of_any_indentation() {
    let case = Case::new();
    for (text, entry_count) in [
        ("network:\n  channels: [a]\n", 0),
        ("network:\n    channels:\n    - a\n", 0),
        ("network:\n  chaincodes:\n", 0),
        ("network:\n  chaincodes:\n  - {name: a}\n", 1),
        (
            "network:\n  chaincodes:\n    # A comment\n    - name: a\n",
            1,
        ),
        ("network:\n    chaincodes:\n        -   name: a\n", 1),
    ] {
        case.project.write("network.yaml", text);
        let lines: Vec<_> = case
            .written()
            .lines_to_paste("- name: b\n  version: '1'")
            .collect();
        let pasted = text.to_owned() + &lines.join("\n");
        case.project.write("network.yaml", &pasted);
        assert_eq!(case.written().entries.len(), entry_count + 1, "{pasted}");
    }
}

#[tokio::test]
async fn an_unknown_chaincode_gets_a_whole_entry() {
    let mut case = Case::new();
    let mut definition = case.definition(&format!("version: '1'\nsequence: 1\n{THEIRS_FIRST}"));
    definition.name = "news".into();
    // `peer` leaves the defaults out.
    definition.endorsement_plugin.clear();
    definition.collections = None;
    case.send(2, 2, &definition, 0);

    let both = ["mychannel", "ports"];
    let yaml = case.suggestion(&store_with(""), &both).await.unwrap();
    assert!(
        yaml.ends_with("channels: [\"mychannel\", \"ports\"]"),
        "{yaml}"
    );
    let entry = format!("{yaml}\n  image: news:1");
    assert_eq!(case.suggestion(&entry, &both).await, None);
}

#[tokio::test]
async fn the_whole_entry_keeps_our_keys_and_changes_no_other_channel() {
    let mut case = Case::new();
    case.approve(2, "version: '1.11'\nsequence: 2");
    let ours = "- {name: store, version: 1.10, image: 'store:1.10', replicas: 2, channels: [mychannel, ports]}";
    let behind = "- {name: store, version: 1.11, image: 'store:new', channels: [ports, \
                  {name: mychannel, version: '1', image: 'old:1', orgs: [Org1]}]}";
    let untagged = "- {name: store, version: 1.10, image: 'store:old', channels: [mychannel]}";
    let mut shown = Vec::new();
    for (entry, channels) in [
        (ours, &["mychannel"][..]),
        (ours, &["mychannel", "ports"]),
        (behind, &["mychannel"]),
    ] {
        let yaml = case.suggestion(entry, channels).await.unwrap();
        assert_eq!(case.suggestion(&yaml, channels).await, None, "{yaml}");
        shown.push(yaml);
    }
    // The old image must not run as the new version.
    shown.push(case.suggestion(untagged, &["mychannel"]).await.unwrap());
    insta::assert_snapshot!(shown.join("\n\n"));
}

#[tokio::test]
async fn a_partners_text_stays_text_in_the_suggestion() {
    let hostile = "x\"\nimage: evil # \u{1b}[2J\n- name: y";
    let mut case = Case::new();
    let mut definition = case.definition("version: '1'\nsequence: 1");
    definition.name = hostile.into();
    definition.version = hostile.into();
    case.send(2, 2, &definition, 0);

    let yaml = case
        .suggestion(&store_with(""), &["mychannel"])
        .await
        .unwrap();
    assert_eq!(
        serde_yaml::from_str::<serde_json::Value>(&yaml).unwrap(),
        serde_json::json!([
            {"name": hostile, "version": hostile, "sequence": 1, "channels": ["mychannel"]}
        ])
    );
}

#[tokio::test]
async fn a_policy_that_only_looks_equal_gets_no_suggestion() {
    let mut case = Case::new();
    let keys = format!("version: '2'\nsequence: 2\n{OURS_FIRST}");
    let mut definition = case.definition(&keys);
    // An SDK can number the same identities differently.
    let mut policy = ApplicationPolicy::decode(&*definition.validation_parameter).unwrap();
    let envelope = policy.signature_policy.as_mut().unwrap();
    envelope.identities.reverse();
    let gate = envelope.rule.as_mut().unwrap().n_out_of.as_mut().unwrap();
    gate.rules.reverse();
    definition.validation_parameter = policy.encode_to_vec();
    case.send(2, 2, &definition, 0);

    let report = case.only_report(&keys).await;
    assert_eq!(report.differences, ["~ the encoding of a policy"]);
    assert_eq!(
        case.suggestion(&store_with(&keys), &["mychannel"]).await,
        None
    );
}
