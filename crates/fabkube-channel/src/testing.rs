//! Reads the fixture for tests of this stage: public certificates, and the block that configtxgen
//! created from them. `network::sample` has the matching network.

use crate::config::block;
use crate::config::consensus::{consenters, replace_consenters};
use crate::encode::groups;
use crate::{AddressForm, EncodingInput};
use fabkube_crypto::{
    Certificate, MemberCerts, MspFolder, OrgCerts, PublicMaterial, Revocations, TlsCerts,
};
use fabkube_diagnostics::{Code, Problems};
use fabkube_fs::testing::plain_path;
use fabkube_network::{
    ApplicationConfig, Consensus, Consenter, FabricVersion, Network, OrdererConfig, Org,
};
use fabkube_project::store::Store;
use fabric_proto::configtx::ConfigGroup;
use fabric_proto::smartbft::Consenter as KnownConsenter;
use std::path::{Path, PathBuf};

/// `tests/fixtures/raft-two-orgs`.
pub(crate) fn fixture() -> PathBuf {
    fixture_of("raft-two-orgs")
}

pub(crate) fn fixture_of(name: &str) -> PathBuf {
    fabkube_fs::testing::repository()
        .join("tests/fixtures")
        .join(name)
}

/// The block of configtxgen 2.5.16.
pub(crate) fn reference_block() -> Vec<u8> {
    fabkube_fs::testing::read(&fixture().join("configtxgen-2.5/TwoOrgsApplicationGenesis.block"))
        .unwrap()
}

/// A genesis block with a configuration.
pub(crate) fn block_of(channel: &str, group: ConfigGroup) -> Vec<u8> {
    let version = FabricVersion::new(2, 5, 16);
    block::encode_genesis(
        channel,
        group,
        version,
        &block::TimeAndNonce::now().unwrap(),
    )
}

/// The public material of the fixture.
pub(crate) fn public(network: &Network) -> PublicMaterial {
    public_in(network, &fixture())
}

/// The public material of a network, from a folder that only contains what a block needs.
pub(crate) fn public_in(network: &Network, project: &Path) -> PublicMaterial {
    let dir = project.join("crypto-config");
    PublicMaterial {
        orgs: network
            .orgs
            .iter()
            .map(|org| org_public(org, &dir))
            .collect(),
    }
}

fn org_public(org: &Org, dir: &Path) -> OrgCerts {
    let parsed = |below: &Path| {
        Certificate::parse(&fabkube_fs::testing::read(&dir.join(org.dir()).join(below)).unwrap())
            .unwrap()
    };
    let node = |common_name: &String| {
        let folder = Path::new("orderers").join(common_name);
        let tls = parsed(&folder.join("tls/server.crt"));
        let signing = folder.join(format!("msp/signcerts/{common_name}-cert.pem"));
        // Blocks of Raft contain no signing certificates, so its fixture has none.
        let has_signing =
            fabkube_fs::named::exists(&plain_path(dir.join(org.dir()).join(&signing)));
        MemberCerts {
            msp: MspFolder::default(),
            signing_cert: if has_signing.unwrap() {
                parsed(&signing)
            } else {
                tls.clone()
            },
            tls: TlsCerts {
                certificate: tls,
                cross_certs_pem: String::new(),
                ca: Vec::new(),
            },
        }
    };
    let msp = MspFolder::read_unchecked(
        &Store::open(&plain_path(dir)).unwrap(),
        &org.dir().join("msp"),
    )
    .unwrap();
    OrgCerts {
        revocations: Revocations::default(),
        revoked_nodes: Vec::new(),
        revoked_certs: Vec::new(),
        retired_cas: Vec::new(),
        msp,
        ca: parsed(Path::new(&format!("ca/ca.{}-cert.pem", org.domain))),
        tlsca: parsed(Path::new(&format!("tlsca/tlsca.{}-cert.pem", org.domain))),
        // Blocks contain no certificates of peers, so the fixture has none.
        nodes: org.orderers().map(|n| node(&n.common_name)).collect(),
        users: Vec::new(),
        authorities: [Vec::new(), Vec::new()],
        fabric_ca: None,
        chaincodes: Vec::new(),
    }
}

/// The Orderer section of a network's only channel.
pub(crate) fn orderer(network: &mut Network) -> &mut OrdererConfig {
    network.channels[0].config.orderer.as_mut().unwrap()
}

/// The consenters of that channel, which must use Raft.
pub(crate) fn raft_consenters(network: &mut Network) -> &mut Vec<Consenter> {
    match &mut orderer(network).consensus {
        Consensus::Raft { consenters, .. } => consenters,
        other => panic!("not Raft: {other:?}"),
    }
}

/// Its Application section.
pub(crate) fn application(network: &mut Network) -> &mut ApplicationConfig {
    network.channels[0].config.application.as_mut().unwrap()
}

/// Changes the consenters of a configuration.
pub(crate) fn edit_consenters(
    group: &mut ConfigGroup,
    edit: impl FnOnce(&mut Vec<KnownConsenter>),
) {
    let mut list = consenters(group);
    edit(&mut list);
    replace_consenters(group, list);
}

/// The configuration tree of a network's only channel. Fails if a problem is reported.
pub(crate) fn group(network: &Network, hosts: AddressForm) -> ConfigGroup {
    group_of(network, &public(network), hosts)
}

/// The same with the public material of another fixture.
pub(crate) fn group_of(
    network: &Network,
    public: &PublicMaterial,
    hosts: AddressForm,
) -> ConfigGroup {
    let mut problems = Problems::new();
    let encoding = EncodingInput::new(network, public, hosts);
    let group = groups::new_channel_group(&network.channels[0], encoding, &mut problems).unwrap();
    assert!(problems.is_empty(), "{problems:?}");
    group
}

pub(crate) fn codes(problems: &Problems) -> Vec<Code> {
    problems.iter().map(|problem| problem.code).collect()
}
