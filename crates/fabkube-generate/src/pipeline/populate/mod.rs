//! The Jobs of `render --populate`.

mod files;

use super::Generated;
use crate::chaincode;
use crate::render::{self, Object, Shown, Templates, View};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use fabkube_model::diag::{Place, Problem, Problems, Stop};
use fabkube_model::guard;
use fabkube_model::network::Beginning;
use fabkube_model::network::populate::chaincodes::{self, Packaged};
use fabkube_model::network::populate::channels;
use fabkube_model::network::populate::steps::Step;
use files::{all_roots, collections, of_channel, public_files};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;

/// The data of ConfigMaps by name: file names and their content in base64.
type ConfigMaps = BTreeMap<String, BTreeMap<String, String>>;

/// The objects that populate a network. The names of Jobs contain a hash of their content, because
/// a Job cannot be changed: applying the same Jobs again does nothing, and changed ones run.
pub fn populate(
    generated: &Generated,
    templates: &Templates,
    problems: &mut Problems,
) -> Result<Vec<Object>, Stop> {
    let network = &generated.network;
    let mut known = all_roots(generated)?;
    known.insert(chaincodes::collections_of(network), collections(network));
    for channel in &network.channels {
        if channel.begins_with != Beginning::SystemBlock {
            let files = known
                .entry(channels::files_of(network, channel))
                .or_default();
            files.append(&mut of_channel(generated, channel, problems)?);
        }
    }
    // Packages come afterwards: their files are checked when they are read, and can be test keys.
    for (name, content) in known.values().flatten() {
        if guard::holds_key(content.as_bytes()) {
            let problem = Problem::private_key(&format!("the file `{name}` of the Jobs"));
            return Err(problem.at(&Place::option(name)).into());
        }
    }
    let packages = packages(generated, &mut known, problems)?;
    let mut steps = channels::steps(network);
    steps.extend(chaincodes::steps(network, &packages, problems));
    let steps: Vec<Step> = steps
        .into_iter()
        .map(|step| with_checksums(step, &known))
        .collect();
    for step in &steps {
        step.check(problems);
    }
    problems.stop_on_errors()?;

    let files = public_files(network, &steps, &known);
    let view = View::new(network, &generated.material, Shown::Digests);
    let render = |mark: &str, problems: &mut Problems| {
        let steps: Vec<_> = steps.iter().map(|step| step.mark(network, mark)).collect();
        render::scopes([view.populate(&steps, &files)], templates, problems)
    };
    // The second call reports the same problems.
    let draft = render("0", &mut Problems::new()).unwrap_or_default();
    let text: String = draft.iter().map(Object::text).collect();
    render(&hex::encode(&Sha256::digest(text)[..5]), problems)
}

/// Tells a step the SHA-256 and the name of each of its files, on a line each.
fn with_checksums(step: Step, known: &ConfigMaps) -> Step {
    let mut lines = String::new();
    for (name, data) in step.files.iter().filter_map(|map| known.get(map)).flatten() {
        let bytes = BASE64_STANDARD.decode(data).unwrap_or_default();
        lines += &format!("{} {name}\n", hex::encode(Sha256::digest(bytes)));
    }
    step.with_env(vec![("CHECKSUMS", lines)])
}

/// Packs all chaincodes, and adds their ConfigMaps to `known`.
fn packages(
    generated: &Generated,
    known: &mut ConfigMaps,
    problems: &mut Problems,
) -> Result<Vec<Packaged>, Stop> {
    let network = &generated.network;
    let mut packages = Vec::new();
    for chaincode in network.installed_chaincodes() {
        for install in &chaincode.installs {
            let Some(package) =
                chaincode::pack(chaincode, install, &generated.tls_chains, problems)?
            else {
                continue;
            };
            let entry = Packaged {
                org: install.org,
                chaincode: chaincode.name.clone(),
                version: chaincode.version.clone(),
                id: package.id.clone(),
                file: chaincodes::file_name(&package.file(&network.org(install.org).msp_id)),
            };
            let data = [(entry.file.clone(), BASE64_STANDARD.encode(&package.bytes))];
            known.insert(chaincodes::files_of(network, &entry), data.into());
            packages.push(entry);
        }
    }
    Ok(packages)
}
