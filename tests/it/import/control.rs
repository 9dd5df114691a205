//! A host writes our definition into its channel, and tries to keep control of our organization.

use super::follow::{edited, genesis, mill, refused, send};
use crate::support::Project;
use fabkube_channel::{ProposalState, RunningConfig, SignableUpdate};
use fabkube_deploy::DeployOptions;
use fabkube_diagnostics::{Place, Problems};
use fabric_proto::common::Block;
use fabric_proto::configtx::{ConfigGroup, ConfigUpdate};
use fabric_proto::msp::{FabricMspConfig, MspConfig, MspPrincipal, MspRole};
use fabric_proto::policies::{NOutOf, SignaturePolicy, SignaturePolicyEnvelope};
use prost::Message;

const MILL: &str = "crypto-config/peerOrganizations/mill.example.com";
const HOST: &str = "/Channel/Application/HarborMSP/Admins";
const MEMBER: i32 = 0;
const ADMIN: i32 = 1;

/// What a definition with a dropped revocation is reported for. It may also be an older one of ours.
const REVOKED: &str = "accepts the revoked certificate";

/// Mill, which has revoked a user, and the genesis block in which Harbor has its honest definition.
pub struct Admission {
    pub mill: Project,
    pub block: Vec<u8>,
}

impl Admission {
    pub fn new() -> Self {
        let mill = mill();
        mill.ok("crypto generate");
        mill.ok("crypto revoke User1@mill.example.com");
        let block = admit(&mill);
        Self { mill, block }
    }

    /// A copy of Mill's project that follows the channel.
    pub fn follower(&self) -> Project {
        let project = Project::copy_of(self.mill.path());
        send(&project, &self.block);
        project.ok("import sent --deny-warnings");
        project.write("network.yaml", "network: {channels: [trade]}");
        project
    }

    fn with_org(&self, change: impl FnOnce(&mut ConfigGroup)) -> Vec<u8> {
        edited(&self.block, 0, |root| {
            change(root.group_at_mut(&["Application", "MillMSP"]).unwrap());
        })
    }

    /// `change` also gets the certificate of Harbor's CA.
    fn with_msp(&self, change: impl FnOnce(&mut FabricMspConfig, Vec<u8>)) -> Vec<u8> {
        edited(&self.block, 0, |root| {
            let host = root.group_at(&["Application", "HarborMSP"]).unwrap();
            let mut host = host
                .value::<MspConfig>("MSP")
                .unwrap()
                .fabric_config()
                .unwrap();
            let org = root.group_at_mut(&["Application", "MillMSP"]).unwrap();
            let mut value: MspConfig = org.value("MSP").unwrap();
            let mut msp = value.fabric_config().unwrap();
            change(&mut msp, host.root_certs.remove(0));
            value.config = msp.encode_to_vec();
            org.replace_value("MSP", &value);
        })
    }

    /// The block in which a policy of Mill needs `n` of these roles.
    fn with_policy(&self, name: &str, n: i32, signers: &[(&str, i32)]) -> Vec<u8> {
        let mut policy = SignaturePolicyEnvelope::default();
        let mut rules = Vec::new();
        for (index, &(msp_id, role)) in (0..).zip(signers) {
            let msp_identifier = msp_id.to_owned();
            policy.identities.push(MspPrincipal {
                principal: MspRole {
                    msp_identifier,
                    role,
                }
                .encode_to_vec(),
                ..MspPrincipal::default()
            });
            rules.push(SignaturePolicy {
                signed_by: Some(index),
                n_out_of: None,
            });
        }
        policy.rule = Some(SignaturePolicy {
            signed_by: None,
            n_out_of: Some(NOutOf { n, rules }),
        });
        self.with_org(|org| {
            let element = org.policies.get_mut(name).unwrap();
            element.policy.as_mut().unwrap().value = policy.encode_to_vec();
        })
    }

    /// Genesis blocks with hostile definitions of Mill, each with the words that must report it.
    pub fn hostile(&self) -> Vec<(&'static str, Vec<u8>)> {
        [self.hostile_policies(), self.hostile_msps()].concat()
    }

    fn hostile_policies(&self) -> Vec<(&'static str, Vec<u8>)> {
        let both = [("MillMSP", ADMIN), ("HarborMSP", ADMIN)];
        let guard_msp = |name: &str| {
            self.with_org(|org| org.values.get_mut("MSP").unwrap().mod_policy = name.into())
        };
        vec![
            (
                "the group of",
                self.with_org(|org| org.mod_policy = HOST.into()),
            ),
            (
                "the value `MSP` of `MillMSP` has the `mod_policy`",
                guard_msp(HOST),
            ),
            (
                "`/Channel/Application/Admins`",
                guard_msp("/Channel/Application/Admins"),
            ),
            ("`mod_policy` `Writers`", guard_msp("Writers")),
            ("`mod_policy` `\\u{1b}[2J`", guard_msp("\x1b[2J")),
            (
                "the policy `Admins` of `MillMSP` has the `mod_policy`",
                self.with_org(|org| {
                    org.policies.get_mut("Admins").unwrap().mod_policy = HOST.into();
                }),
            ),
            (
                "lacks its policy",
                self.with_org(|org| drop(org.policies.remove("Admins"))),
            ),
            (
                "`Admins` of `MillMSP` gives `HarborMSP`",
                self.with_policy("Admins", 1, &both),
            ),
            (
                "`Admins` of `MillMSP` gives `HarborMSP`",
                self.with_policy("Admins", 2, &both),
            ),
            (
                "`Endorsement` of `MillMSP` gives",
                self.with_policy("Endorsement", 1, &both),
            ),
            (
                "others can satisfy the policy `Writers`",
                self.with_policy("Writers", 0, &[]),
            ),
            (
                "not administrators",
                self.with_policy("Admins", 1, &[("MillMSP", MEMBER)]),
            ),
            ("administrators cannot", self.with_policy("Admins", 1, &[])),
        ]
    }

    fn hostile_msps(&self) -> Vec<(&'static str, Vec<u8>)> {
        let peer = "peers/peer0.mill.example.com/msp/signcerts/peer0.mill.example.com-cert.pem";
        let peer = self.mill.bytes(&format!("{MILL}/{peer}"));
        vec![
            (
                "has the CA",
                self.with_msp(|msp, ca| msp.root_certs.push(ca)),
            ),
            (
                "that you have not issued",
                self.with_msp(|msp, _| msp.root_certs[0] = forged(&msp.root_certs[0])),
            ),
            (
                "has the intermediate CA",
                self.with_msp(|msp, ca| msp.intermediate_certs.push(ca)),
            ),
            (
                "has the TLS CA",
                self.with_msp(|msp, ca| msp.tls_root_certs[0].extend(ca)),
            ),
            (
                "has the intermediate TLS CA",
                self.with_msp(|msp, ca| msp.tls_intermediate_certs.push(ca)),
            ),
            (
                "has the administrator",
                self.with_msp(|msp, ca| msp.admins.push(ca)),
            ),
            (
                "administrator `peer0",
                self.with_msp(|msp, _| msp.admins.push(peer)),
            ),
            (
                "other NodeOUs",
                self.with_msp(|msp, _| msp.fabric_node_ous = None),
            ),
            (
                "other NodeOUs",
                self.with_msp(|msp, _| {
                    let ous = msp.fabric_node_ous.as_mut().unwrap();
                    std::mem::swap(&mut ous.admin_ou_identifier, &mut ous.client_ou_identifier);
                }),
            ),
            (REVOKED, self.with_msp(|msp, _| msp.revocation_list.clear())),
            (
                "defined several times",
                edited(&self.block, 0, |root| {
                    let copy = root.group_at(&["Application", "MillMSP"]).unwrap().clone();
                    let orgs = &mut root.group_at_mut(&["Application"]).unwrap().groups;
                    orgs.insert("Copy".into(), copy);
                }),
            ),
        ]
    }

    /// Genesis blocks in which other tools have written Mill's definition with the same meaning.
    pub fn honest(&self) -> Vec<Vec<u8>> {
        vec![
            self.block.clone(),
            // `configtxgen -printOrg` leaves out anchor peers.
            self.with_org(|org| drop(org.values.remove("AnchorPeers"))),
            self.with_org(|org| org.mod_policy = "/Channel/Application/MillMSP/Admins".into()),
            self.with_msp(|msp, _| msp.tls_root_certs[0].push(b'\n')),
        ]
    }
}

/// A copy of a CA's certificate that names ECDSA with SHA-224, which fabkube cannot verify. Fabric
/// does not verify a root at all, so a forger could change any field of it.
pub(super) fn forged(certificate: &[u8]) -> Vec<u8> {
    let der = hex::encode(pem::parse(certificate).unwrap().contents());
    let der = der.replace("2a8648ce3d040302", "2a8648ce3d040301");
    pem::encode(&pem::Pem::new("CERTIFICATE", hex::decode(der).unwrap())).into_bytes()
}

/// The genesis block of a new host, with the definition that a project sends now.
fn admit(project: &Project) -> Vec<u8> {
    let harbor = Project::empty();
    harbor.ok("init --org Harbor --channel trade --peers 1 --orderers 1");
    harbor.write("mill.json", &project.stdout("channel org Mill"));
    let entry = harbor.stdout("import mill.json --domain mill.example.com");
    let list = "\nOrganizations:\n";
    harbor.replace("configtx.yaml", list, &format!("{list}{entry}"));
    harbor.replace("configtx.yaml", "[*Harbor]", "[*Harbor, *MillMSP]");
    harbor.ok("channel genesis --found");
    harbor.bytes("channel-artifacts/trade.block")
}

/// The update that rewrites a genesis block's whole configuration with that of another block.
fn update(from: &[u8], to: &[u8]) -> ConfigUpdate {
    fn raise_versions(old: &ConfigGroup, new: &mut ConfigGroup) {
        new.version = 1;
        for (key, value) in &mut new.values {
            value.version = u64::from(old.values.contains_key(key));
        }
        for (key, policy) in &mut new.policies {
            policy.version = u64::from(old.policies.contains_key(key));
        }
        for (key, group) in &mut new.groups {
            if let Some(old) = old.groups.get(key) {
                raise_versions(old, group);
            }
        }
    }
    let [old, mut new] = [from, to].map(|block| {
        let config = Block::from_bytes(block).unwrap().config().unwrap();
        config.channel_group.unwrap()
    });
    raise_versions(&old, &mut new);
    ConfigUpdate {
        channel_id: "trade".into(),
        read_set: Some(ConfigGroup::default()),
        write_set: Some(new),
        ..ConfigUpdate::default()
    }
}

fn running(block: &[u8]) -> RunningConfig {
    RunningConfig::from_bytes(block, Place::default(), &mut Problems::new()).unwrap()
}

#[test]
fn every_way_in_names_each_right_over_our_organization() {
    let admission = Admission::new();
    let follower = admission.follower();
    let options = DeployOptions::new(fabkube_project::Project::in_dir(follower.path()));
    let prepared = fabkube_deploy::prepare(options, &mut Problems::new()).unwrap();
    let files = &prepared.apply_inputs.payload.configs["trade"];
    let in_channel = |block: &[u8]| {
        // The first is for `plan`, `apply` and `status`, and the second for Jobs and the operator.
        [&prepared.input.project.own_orgs["trade"], &files.own_orgs()].map(|own_orgs| {
            running(block)
                .foreign_rights(own_orgs)
                .into_iter()
                .map(|right| right.text)
                .collect::<String>()
        })
    };
    let in_proposal = |block: &[u8]| {
        let update = update(&admission.block, block).encode_to_vec();
        let update = SignableUpdate::from_bytes(&update, Place::default(), &mut Problems::new());
        match running(&admission.block).review(&update.unwrap(), Some(files)) {
            ProposalState::Open(review) => {
                assert!(review.deviations.is_none(), "the files do not define it");
                review.hazards.into_iter().collect::<String>()
            }
            other => panic!("{other:?}"),
        }
    };

    for (words, block) in admission.hostile() {
        send(&admission.mill, &block);
        if words != REVOKED {
            assert_contains!(refused(&admission.mill, "import sent"), words);
        }
        let trusting = send(&follower, &edited(&block, 5, |_| {}));
        assert_contains!(refused(&follower, "import sent"), words);
        let warned = refused(&follower, &format!("{trusting} --deny-warnings"));
        assert_contains!(warned, words);
        assert_contains!(in_proposal(&block), words);
        for rights in in_channel(&block) {
            assert_contains!(rights, words);
        }
    }

    let mut honest = admission.honest();
    honest.push(admission.with_policy("Readers", 1, &[("MillMSP", MEMBER)]));
    for block in honest {
        let project = Project::copy_of(admission.mill.path());
        for number in [0, 5] {
            send(&project, &edited(&block, number, |_| {}));
            project.ok("import sent --deny-warnings");
        }
        assert_eq!(in_channel(&block), ["", ""]);
    }
}

#[test]
fn rights_that_our_files_grant_are_not_reported() {
    let project = mill();
    let granted = "OR('MillMSP.admin', 'HarborMSP.admin')";
    project.replace("configtx.yaml", "OR('MillMSP.admin')", granted);
    project.ok("crypto generate");
    send(&project, &admit(&project));
    project.ok("import sent --deny-warnings");
}

#[test]
fn our_orderer_org_is_checked_in_a_channel_without_a_profile() {
    let project = Project::empty();
    project.ok("init --org Mill --peers 1 --orderers 1");
    project.ok("channel genesis");
    let mill_block = project.bytes("channel-artifacts/mychannel.block");
    let mut mill_root = Block::from_bytes(&mill_block)
        .unwrap()
        .config()
        .unwrap()
        .channel_group
        .unwrap();
    let mut orgs = mill_root.groups.remove("Orderer").unwrap().groups;
    orgs.values_mut().next().unwrap().mod_policy = HOST.into();
    let block = edited(&genesis("trade", "orderer.harbor.test:7050"), 0, |root| {
        root.group_at_mut(&["Orderer"]).unwrap().groups = orgs;
    });
    send(&project, &block);
    assert_contains!(refused(&project, "import sent"), "`mod_policy`");
}

#[test]
fn our_older_definition_is_not_reported() {
    let project = mill();
    project.ok("crypto generate");
    let block = admit(&project);
    project.ok("crypto revoke User1@mill.example.com");
    project.ok("crypto renew --new-key --ca ca.mill.example.com");
    for number in [0, 5] {
        send(&project, &edited(&block, number, |_| {}));
        project.ok("import sent --deny-warnings");
    }
}
