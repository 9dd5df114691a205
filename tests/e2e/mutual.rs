//! Two companies have their own orderers with the default names, and follow each other's channel.

use crate::files::Files;
use crate::network::Network;
use crate::process::within;

/// A running network whose org and channel have this name.
fn company(org: &str) -> Network {
    let channel = org.to_lowercase();
    let network = Network::new(&format!("mutual-{channel}"), Files::default());
    network.sh(&format!(
        "rm *.yaml
        fabkube init --org {org} --channel {channel} --peers 1 --orderers 1 --database leveldb \
            --chaincode assets=assets:1.0
        fabkube apply --yes
        fabkube channel org {org} >org.json"
    ));
    network
}

pub fn long_companies_follow_each_other() {
    let [harbor, mill] = ["Harbor", "Mill"].map(company);
    let pairs = [
        (&harbor, "Harbor", &mill, "Mill"),
        (&mill, "Mill", &harbor, "Harbor"),
    ];
    for (host, host_org, guest, other) in pairs {
        // From now on, the chaincode also needs the guest's endorsement.
        host.sh(&format!(r"fabkube import {}/org.json --domain {other}.example.com >entry
            sed -i -e '/^Organizations:/r entry' -e 's/\[\*{host_org}\]/[*{host_org}, *{other}MSP]/' configtx.yaml
            fabkube apply --yes || [ $? = 3 ]", guest.dir().display()));
    }

    let both = "network: {channels: [harbor, mill], chaincodes: [
        {name: assets, version: '1.0', image: 'assets:1.0', channels: [{name: harbor}, {name: mill}]}]}";
    for (host, host_org, guest, _) in pairs {
        let block = format!("channel-artifacts/{}.block", host_org.to_lowercase());
        guest.sh(&format!("fabkube import {}/{block}", host.dir().display()));
        std::fs::write(guest.dir().join("network.yaml"), both).unwrap();
        guest.sh("fabkube apply --yes || [ $? = 3 ]");
    }

    for (host, host_org, guest, _) in pairs {
        let channel = host_org.to_lowercase();
        let invoke =
            format!("fabkube chaincode invoke --channel {channel} assets Create {host_org} Ada");
        within(120, || guest.try_sh(&invoke));
        let query = format!(
            r#"peer chaincode query -C {channel} -n assets -c '{{"Args":["Read","{host_org}"]}}'"#
        );
        for company in [host, guest] {
            assert!(company.ask(&query).to_string().contains("Ada"));
        }
    }
    for company in [&harbor, &mill] {
        company.sh("fabkube apply --yes; fabkube plan --check; fabkube status");
    }
}
