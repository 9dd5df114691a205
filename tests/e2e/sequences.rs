//! Random sequences of edits, deployed to one network by the pipe, and to another by `apply`.

use crate::files::Files;
use crate::network::Network;
use fabkube_project::test_sampling;
use fastrand::Rng;
use serde_json::{Value, json};

/// The edits that docs/getting-started/changes.md promises the pipe to make.
const EVERYDAY: [&str; 11] = [
    "timeout",
    "size",
    "ACL",
    "endorsement",
    "writers",
    "anchor",
    "version",
    "image",
    "policy",
    "collection",
    "new org",
];

/// The edits that the pipe may refuse.
const RISKY: [&str; 6] = [
    "long timeout",
    "locked ACL",
    "old version",
    "changed collection",
    "removed org",
    "capability",
];

/// Chooses a few edits. The first sequence adds what risky edits change or remove. The next
/// ones each have another risky edit, so that all of these are tried with any seed.
fn choose(rng: &mut Rng, round: u32) -> Vec<&'static str> {
    if round == 1 {
        return vec!["collection", "new org", "version", "endorsement"];
    }
    let count = rng.usize(1..=2);
    let mut edits = rng.choose_multiple(EVERYDAY, count);
    match RISKY.get(round as usize - 2) {
        Some(risky) => edits.push(risky),
        None if rng.usize(..3) == 0 => edits.extend(rng.choice(RISKY)),
        None => {}
    }
    edits
}

/// Makes one edit. `round` is a number that grows.
fn edit(files: &mut Files, kind: &str, rng: &mut Rng, round: u32) {
    match kind {
        "timeout" => files.timeout = format!("{}ms", rng.u32(100..200)),
        "long timeout" => files.timeout = "40s".into(),
        "size" => files.batch_size = rng.u64(10..210),
        "ACL" if files.acls != json!({}) => files.acls = json!({}),
        "ACL" => files.acls = json!({"qscc/GetBlockByHash": "/Channel/Application/Admins"}),
        "locked ACL" => files.acls = json!({"peer/Propose": "/Channel/Orderer/Admins"}),
        "endorsement" if files.endorsement != "MAJORITY" => files.endorsement = "MAJORITY",
        "endorsement" => files.endorsement = rng.choice(["ANY", "ALL"]).unwrap(),
        "writers" if files.writers == "client" => files.writers = "member",
        "writers" => files.writers = "client",
        "anchor" => files.anchor = 1 - files.anchor,
        "version" => files.chaincode["version"] = format!("1.{round}").into(),
        "old version" if files.chaincode["version"] == "1.0" => {
            files.chaincode["version"] = "blue".into();
        }
        "old version" => files.chaincode["version"] = "1.0".into(),
        "image" if files.chaincode["image"] == "assets:1.0" => {
            files.chaincode["image"] = "assets:2.0".into();
        }
        "image" => files.chaincode["image"] = "assets:1.0".into(),
        "policy" => files.set_policy(
            rng.choice(["OR('Org1MSP.peer')", "OR('Org1MSP.member')"])
                .unwrap(),
        ),
        "changed collection" if files.chaincode["collections"] != json!([]) => {
            files.chaincode["collections"][0]["maxPeerCount"] = round.into();
        }
        "collection" | "changed collection" => files.add_collection(),
        // More orgs would only make the test slower.
        "new org" if files.orgs.len() == 1 => _ = files.orgs.insert(round + 1, 1),
        "removed org" if files.orgs.len() > 1 => _ = files.orgs.pop_last(),
        "capability" => files.capability = "V2_5",
        _ => {}
    }
}

/// The configuration and the definition, without what differs between any two networks.
fn state(network: &Network) -> String {
    fn strip(value: &mut Value) {
        if let Some(fields) = value.as_object_mut() {
            fields.retain(|key, _| !["version", "MSP", "consenters"].contains(&key.as_str()));
            fields.values_mut().for_each(strip);
        }
    }
    let mut config = network.config();
    strip(&mut config);
    json!([config, network.definition()])
        .to_string()
        .replace(&network.name, "")
}

/// `FABKUBE_SEED` selects other sequences, and `FABKUBE_CASES` their number. Each begins where the
/// previous one has ended.
pub fn long_pipe_agrees_with_apply() {
    let mut rng = Rng::with_seed(test_sampling::seed());
    let files = Files::one_org(2);
    let mut piped = Network::piped("piped", files.clone());
    let mut applied = Network::new("applied", files);
    applied.apply("").unwrap();
    let mut last = state(&piped);

    for (round, _) in (1..).zip(test_sampling::seeds(12)) {
        let before = piped.files.clone();
        let edits = choose(&mut rng, round);
        let is_risky = edits.iter().any(|kind| RISKY.contains(kind));
        if is_risky {
            piped.pin_blocks();
        }
        for kind in &edits {
            edit(&mut piped.files, kind, &mut rng, round);
        }
        eprintln!("sequence {round}: {edits:?}");
        applied.files = piped.files.clone();
        let (pipe, apply) = std::thread::scope(|scope| {
            let apply = scope.spawn(|| applied.apply(""));
            (piped.pipe(), apply.join().unwrap())
        });

        if pipe.is_ok() {
            apply.expect("the pipe has done what `apply` refuses");
        } else {
            assert!(is_risky, "the pipe refuses {edits:?}: {pipe:?}");
            assert_eq!(state(&piped), last, "a red pipe has changed the network");
            let is_harmful =
                piped.files.timeout == "40s" || piped.files.acls.get("peer/Propose").is_some();
            if is_harmful {
                apply.unwrap_err();
                let has_new_peers = piped.files.orgs.len() > before.orgs.len();
                piped.files = before;
                assert_eq!(piped.pipe(), Ok(()));
                // kubectl deletes nothing, and only this network would later need consent for that.
                if has_new_peers {
                    piped.apply("--allow-destructive").unwrap();
                }
                continue;
            }
            // `apply` needs consent after pipes exactly if it needs it after its own runs.
            assert_eq!(piped.apply("").err().is_some(), apply.is_err(), "{apply:?}");
            if apply.is_err() {
                piped.apply("--allow-destructive").unwrap();
                applied.apply("--allow-destructive").unwrap();
            }
        }
        last = state(&piped);
        assert_eq!(last, state(&applied));
    }
    piped.transact("car");
}
