//! The scenario's steps for both lifecycles, transactions and the gateway.

use super::{ADMINS, CHANNEL, PEERS, Scenario, USERS, store};
use fabric_client::deliver::BlockPosition;
use fabric_client::proposal::{EndorsedTransaction, Invocation};
use fabric_proto::definition::Instantiation;
use fabric_proto::msp::{MspPrincipal, MspRole};
use fabric_proto::peer::{ChaincodeId, ChaincodeInput, ChaincodeSpec};
use fabric_proto::policies::{NOutOf, SignaturePolicy, SignaturePolicyEnvelope};
use fabric_proto::rpc::lifecycle::{
    ChaincodeSource, CollectionConfig, CollectionConfigPackage, CollectionPolicyConfig, Definition,
    LocalPackage, StaticCollectionConfig,
};
use futures_util::StreamExt;
use prost::Message;

const SECRET: &[u8] = b"not for the ledger";

impl Scenario<'_> {
    pub(super) async fn legacy_lifecycle(&self) {
        let peer = self.admin(0);
        let user = self.peer(PEERS[0], USERS[0]);
        self.check(peer.installed_packages().await, "Err(Unsupported");
        self.check(
            peer.committed_definition(CHANNEL, "store").await,
            "Err(Unsupported",
        );
        self.check(peer.pending_snapshots(CHANNEL).await, "Err(Unsupported");
        self.check(peer.is_joining_by_snapshot().await, "Err(Unsupported");
        self.check(user.installed_legacy_packages().await, "Err(Denied");
        self.check(peer.instantiated_chaincodes(CHANNEL).await, "Ok([])");
        self.check(
            peer.instantiated_definition(CHANNEL, "store").await,
            "Err(NotFound",
        );

        let version = |version: &str| Instantiation {
            spec: ChaincodeSpec {
                r#type: 1,
                chaincode_id: Some(ChaincodeId {
                    name: "store".into(),
                    version: version.into(),
                    path: String::new(),
                }),
                input: Some(ChaincodeInput::default()),
                timeout: 0,
            },
            ..Instantiation::default()
        };
        let second = Instantiation {
            policy: org1(),
            collections: Some(collections()),
            ..version("v2")
        };
        let first = Invocation::instantiate(CHANNEL, &version("v1"));
        for (version, call) in [("v1", first), ("v2", Invocation::upgrade(CHANNEL, &second))] {
            let endorsed = async || self.endorsed(&call, ADMINS[0], &PEERS[..1]).await;
            self.check(endorsed().await, "Err(NotFound");
            let package = self.file(version);
            self.check(user.install_legacy(&package).await, "Err(Denied");
            for org in 0..2 {
                self.admin(org).install_legacy(&package).await.unwrap();
            }
            self.check(peer.install_legacy(&package).await, "Err(AlreadyExists");
            self.check(
                self.endorsed(&call, USERS[0], &PEERS[..1]).await,
                "Err(Denied",
            );
            assert_eq!(self.send(endorsed().await).await, "VALID");
            self.check(endorsed().await, "Err(AlreadyExists");
            assert_eq!(
                peer.instantiated_chaincodes(CHANNEL).await.unwrap()[0].version,
                version
            );
            let instantiated = peer
                .instantiated_definition(CHANNEL, "store")
                .await
                .unwrap();
            assert_eq!(
                (&*instantiated.version, &*instantiated.validation_plugin),
                (version, "vscc")
            );
            assert_eq!(
                instantiated.collections == second.collections,
                version == "v2"
            );
        }
        assert_eq!(peer.installed_legacy_packages().await.unwrap().len(), 2);
    }

    pub(super) async fn lifecycle(&self) {
        let peer = self.admin(0);
        let user = self.peer(PEERS[0], USERS[0]);
        let legacy = if self.version.starts_with("2.") {
            "Ok([])"
        } else {
            "Err(Unsupported"
        };
        self.check(peer.installed_legacy_packages().await, legacy);
        self.check(peer.instantiated_chaincodes(CHANNEL).await, legacy);
        self.check(user.installed_packages().await, "Err(Denied");
        self.check(peer.install(b"no package".into()).await, "Err(Refused");
        self.check(
            peer.committed_definition(CHANNEL, "store").await,
            "Err(NotFound",
        );
        self.check(
            peer.approved_definition(CHANNEL, "store", 1).await,
            "Err(NotFound",
        );

        let mut definition = Definition {
            name: "store".into(),
            version: "1.0".into(),
            sequence: 1,
            collections: Some(collections()),
            init_required: true,
            ..Definition::default()
        };
        let commit = Invocation::commit(CHANNEL, &definition);
        self.check(
            self.endorsed(&commit, ADMINS[0], &PEERS).await,
            "Err(Refused",
        );
        for (org, name) in ["Org1", "Org2"].into_iter().enumerate() {
            let peer = self.admin(org);
            let package_id = peer.install(self.file(name)).await.unwrap();
            self.check(peer.install(self.file(name)).await, "Err(AlreadyExists");
            definition.source = Some(ChaincodeSource {
                local_package: Some(LocalPackage { package_id }),
                unavailable: None,
            });
            let approve = Invocation::approve(CHANNEL, &definition);
            let endorsed = async || self.endorsed(&approve, ADMINS[org], &[PEERS[org]]).await;
            assert_eq!(self.send(endorsed().await).await, "VALID");
            self.check(endorsed().await, "Err(AlreadyExists");
            assert_eq!(
                peer.approved_definition(CHANNEL, "store", 1)
                    .await
                    .unwrap()
                    .source,
                definition.source
            );
            let approvals = peer.commit_readiness(CHANNEL, &definition).await.unwrap();
            assert_eq!(
                [approvals["Org1MSP"], approvals["Org2MSP"]],
                [true, org == 1]
            );
        }
        assert_eq!(
            self.send(self.endorsed(&commit, ADMINS[0], &PEERS).await)
                .await,
            "VALID"
        );
        self.check(
            self.endorsed(&commit, ADMINS[0], &PEERS).await,
            "Err(Refused",
        );
        let committed = user.committed_definition(CHANNEL, "store").await.unwrap();
        self.check(committed.approvals, r#"{"Org1MSP": true, "Org2MSP": true}"#);
        let with_defaults = Definition {
            endorsement_plugin: "escc".into(),
            validation_plugin: "vscc".into(),
            validation_parameter: b"\x12\x20/Channel/Application/Endorsement".into(),
            source: None,
            ..definition
        };
        assert_eq!(committed.definition, with_defaults);
        assert_eq!(
            peer.installed_packages().await.unwrap()[0].references[CHANNEL].chaincodes[0].name,
            "store"
        );

        self.check(
            self.endorsed(&store("get a"), USERS[0], &PEERS).await,
            "Err(Refused",
        );
        let init = Invocation {
            is_init: true,
            ..store("init")
        };
        assert_eq!(
            self.send(self.endorsed(&init, USERS[0], &PEERS).await)
                .await,
            "VALID"
        );
    }

    pub(super) async fn transactions(&self) {
        let stale = self.endorsed(&store("get a"), USERS[0], &PEERS).await;
        // Only Fabric 3 accepts Ed25519.
        for user in &USERS[..if self.version.starts_with("3.") { 3 } else { 2 }] {
            assert_eq!(
                self.send(self.endorsed(&store("put a 1"), user, &PEERS).await)
                    .await,
                "VALID"
            );
        }
        assert_eq!(self.send(stale).await, "MVCC_READ_CONFLICT");
        let peer = self.peer(PEERS[0], USERS[1]);
        let height = peer.height(CHANNEL).await.unwrap();
        let alone = self
            .endorsed(&store("put a 2"), USERS[0], &PEERS[1..])
            .await;
        assert_eq!(self.send(alone).await, "ENDORSEMENT_POLICY_FAILURE");
        let mut secret = self.endorsed(&measure(), USERS[0], &PEERS).await.unwrap();
        keeps_the_secret(&secret);
        assert_eq!(self.send(Ok(secret.clone())).await, "VALID");
        secret.envelope.signature.reverse();
        let orderer = self.orderer(USERS[1]);
        self.check(orderer.broadcast(&secret.envelope).await, "Err(Denied");

        let blocks = peer.blocks(CHANNEL);
        let first = blocks
            .follow(height)
            .map(|block| block.unwrap().transactions().remove(0));
        let [invalid, valid] = &first.take(2).collect::<Vec<_>>().await[..] else {
            panic!("the stream ended")
        };
        assert_eq!(invalid.code.to_string(), "ENDORSEMENT_POLICY_FAILURE");
        assert_eq!(invalid.arguments, store("put a 2").arguments);
        assert!(invalid.event.is_none() && !valid.is_config && valid.time > 0);
        assert_eq!(
            [&valid.creator.mspid, &valid.chaincode],
            ["Org1MSP", "store"]
        );
        let event = valid.event.as_ref().unwrap();
        assert_eq!([&event.event_name, &event.tx_id], ["measured", &valid.id]);
        assert_eq!(
            blocks.get(BlockPosition::Newest).await.unwrap().number(),
            height + 1
        );
        let config = orderer
            .blocks(CHANNEL)
            .get(BlockPosition::Config)
            .await
            .unwrap();
        assert!(config.transactions()[0].is_config && config.config().is_ok());

        let layouts = self
            .until(async || peer.endorsers(CHANNEL, "store").await, "Ok")
            .await;
        assert_eq!(layouts[0].len(), if self.is_legacy() { 1 } else { 2 });
        assert!(
            layouts[0]
                .iter()
                .any(|group| group.needed == 1 && group.peers[0].mspid == "Org1MSP")
        );

        let announced_height = peer.announced_height(CHANNEL, "Org1MSP").await.unwrap();
        let height = peer.height(CHANNEL).await.unwrap();
        assert!((2..=height).contains(&announced_height.unwrap()));
    }

    pub(super) async fn chaincode_errors(&self) {
        let peer = self.peer(PEERS[0], USERS[0]);
        self.check(peer.endorsers(CHANNEL, "other").await, "Err(NoEndorsers");
        self.check(
            self.endorsed(&store("pid"), USERS[0], &PEERS).await,
            "Err(Disagreement",
        );
        self.check(
            self.endorsed(&store("pid"), USERS[0], &[]).await,
            "Err(NoEndorsers",
        );
        // The chaincode echoes this name, which must not be mistaken for a Fabric error.
        let misleading = Invocation::new(CHANNEL, "store", &[b"access denied"]);
        let unknown = Invocation::new(CHANNEL, "other", &[b"get"]);
        for (call, user, error) in [
            (
                misleading,
                USERS[0],
                r#"Err(Chaincode("access denied of 0 arguments is not known"))"#,
            ),
            (unknown, USERS[0], "Err(NotFound"),
            (store("get a"), "Admin@example", "Err(Denied"),
        ] {
            let proposal = call.sign(&*self.signer(user)).unwrap();
            self.check(peer.endorse(&proposal).await, error);
            if self.has_gateway() {
                // For a query, the gateway only looks for peers that have the chaincode.
                self.check(
                    peer.evaluate(&proposal).await,
                    &error.replace("NotFound", "NoEndorsers"),
                );
                self.check(peer.prepare_transaction(&proposal).await, error);
            }
        }
    }

    pub(super) async fn no_gateway(&self) {
        let peer = self.peer(PEERS[0], USERS[0]);
        let call = store("get a");
        let proposal = call.sign(&*self.signer(USERS[0])).unwrap();
        self.check(peer.evaluate(&proposal).await, "Err(Unsupported");
        self.check(peer.prepare_transaction(&proposal).await, "Err(Unsupported");
        let transaction = self.endorsed(&call, USERS[0], &PEERS).await.unwrap();
        self.check(peer.submit(&transaction).await, "Err(Unsupported");
    }

    pub(super) async fn gateway(&self) {
        let peer = self.peer(PEERS[0], USERS[1]);
        let sign = |call: Invocation| call.sign(&*self.signer(USERS[1])).unwrap();
        assert_eq!(peer.evaluate(&sign(store("get a"))).await.unwrap(), b"1");
        let height = peer.height(CHANNEL).await.unwrap();
        let mut transaction = peer.prepare_transaction(&sign(measure())).await.unwrap();
        keeps_the_secret(&transaction);
        peer.submit(&transaction).await.unwrap();
        assert_eq!(self.committed(transaction.clone(), height).await, "VALID");
        transaction.envelope.signature.reverse();
        self.check(peer.submit(&transaction).await, "Err(Denied");
        self.check(
            peer.prepare_transaction(&sign(store("pid"))).await,
            "Err(Disagreement",
        );
    }
}

fn measure() -> Invocation {
    Invocation {
        transient: [("secret".into(), SECRET.into())].into(),
        ..store("measure secret")
    }
}

/// The chaincode got the transient data, but the transaction does not contain it.
fn keeps_the_secret(transaction: &EndorsedTransaction) {
    assert_eq!(transaction.result, SECRET.len().to_string().as_bytes());
    let has = |part| memchr::memmem::find(&transaction.envelope.payload, part).is_some();
    assert!(!has(SECRET) && has(b"measure"));
}

/// `OR('Org1MSP.member')`.
fn org1() -> SignaturePolicyEnvelope {
    let member = MspRole {
        msp_identifier: "Org1MSP".into(),
        role: 0,
    };
    let rules = vec![SignaturePolicy {
        signed_by: Some(0),
        n_out_of: None,
    }];
    SignaturePolicyEnvelope {
        version: 0,
        rule: Some(SignaturePolicy {
            signed_by: None,
            n_out_of: Some(NOutOf { n: 1, rules }),
        }),
        identities: vec![MspPrincipal {
            principal_classification: 0,
            principal: member.encode_to_vec(),
        }],
    }
}

fn collections() -> CollectionConfigPackage {
    let static_collection_config = Some(StaticCollectionConfig {
        name: "prices".into(),
        member_orgs_policy: Some(CollectionPolicyConfig {
            signature_policy: Some(org1()),
        }),
        maximum_peer_count: 1,
        ..Default::default()
    });
    CollectionConfigPackage {
        config: vec![CollectionConfig {
            static_collection_config,
        }],
    }
}
