//! Random sequences of edits, deployed to one network by the pipe, and to another by `apply`.

use crate::files::Files;
use crate::network::Network;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

/// The same seed gives the same numbers.
struct Random(Vec<u8>);

impl Random {
    fn below(&mut self, limit: u8) -> u8 {
        self.0 = Sha256::digest(&self.0).to_vec();
        self.0[0] % limit
    }

    fn pick<T: Copy, const N: usize>(&mut self, all: [T; N]) -> T {
        all[usize::from(self.below(u8::MAX)) % N]
    }
}

/// Makes one edit, and returns its name. `round` is a number that grows.
fn edit(files: &mut Files, random: &mut Random, round: u32) -> &'static str {
    let kind = random.pick([
        "timeout",
        "size",
        "ACL",
        "endorsement",
        "writers",
        "anchor",
        "version",
        "version",
        "image",
        "policy",
        "collection",
        "org",
        "long timeout",
        "old version",
        "readers",
        "capability",
        "locked ACL",
    ]);
    match kind {
        "timeout" => files.timeout = format!("{}ms", 100 + random.below(100)),
        "long timeout" => files.timeout = "40s".into(),
        "size" => files.batch_size = 10 + u64::from(random.below(200)),
        "ACL" if files.acls != json!({}) => files.acls = json!({}),
        "ACL" => files.acls = json!({"qscc/GetBlockByHash": "/Channel/Application/Admins"}),
        "locked ACL" => files.acls = json!({"peer/Propose": "/Channel/Orderer/Admins"}),
        "endorsement" => files.endorsement = random.pick(["ANY", "ALL", "MAJORITY"]),
        "writers" => files.writers = random.pick(["client", "member"]),
        "anchor" => files.anchor = 1 - files.anchor,
        "version" => files.chaincode["version"] = format!("1.{round}").into(),
        "old version" => files.chaincode["version"] = random.pick(["1.0", "blue"]).into(),
        "image" => files.chaincode["image"] = random.pick(["assets:1.0", "assets:2.0"]).into(),
        "policy" => files.set_policy(random.pick(["OR('Org1MSP.peer')", "OR('Org1MSP.member')"])),
        "readers" if files.chaincode["collections"] != json!([]) => {
            files.chaincode["collections"][0]["maxPeerCount"] = round.into();
        }
        "collection" | "readers" => files.add_collection(),
        "org" if files.orgs.len() == 1 => _ = files.orgs.insert(round + 1, 1),
        "org" => _ = files.orgs.pop_last(),
        _ => files.capability = "V2_5",
    }
    kind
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

/// `SEED` selects other sequences. Each begins where the previous one has ended.
#[test]
#[ignore = "needs a cluster"]
fn long_pipe_agrees_with_apply() {
    let mut random = Random(std::env::var("SEED").unwrap_or_default().into());
    let files = Files {
        orgs: [(1, 2)].into(),
        ..Files::default()
    };
    let mut piped = Network::piped("piped", files.clone());
    let mut applied = Network::new("applied", files);
    applied.apply("").unwrap();
    let mut last = state(&piped);

    for round in 1..=30 {
        let before = piped.files.clone();
        let edits: Vec<_> = (0..=random.below(3))
            .map(|_| edit(&mut piped.files, &mut random, round))
            .collect();
        eprintln!("sequence {round}: {edits:?}");
        applied.files = piped.files.clone();
        let (pipe, apply) = std::thread::scope(|scope| {
            let apply = scope.spawn(|| applied.apply(""));
            (piped.pipe(), apply.join().unwrap())
        });

        if pipe.is_ok() {
            apply.expect("the pipe has done what `apply` refuses");
        } else {
            assert_eq!(state(&piped), last, "a red pipe has changed the network");
            let is_harmful =
                piped.files.timeout == "40s" || piped.files.acls.get("peer/Propose").is_some();
            if is_harmful {
                apply.unwrap_err();
                piped.files = before;
                assert_eq!(piped.pipe(), Ok(()));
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
