//! `flow update`: changes channels to what the files say. All administrators whose keys are in one namespace sign the updates.
//! The script is in templates/flow/steps; `channel` encodes the wanted configuration.

use super::steps::{self, Action, Fabkube, Signer, Step, Steps, orderers, orderers_roots};
use super::{Run, is_chosen, replacement};
use crate::diag::{Code, Problem, Problems, Stop};
use crate::network::{
    Channel, CliPaths, Consenter, Image, Network, NodeId, Org, OrgRoot, Role, names,
};
use std::collections::BTreeSet;

/// The folder to which a step copies fabkube.
const TOOLS: &str = "/tools";

/// The user's choice; by default everything.
#[derive(Clone, Copy, Debug)]
pub struct Choice<'a> {
    pub channel: Option<&'a str>,
    /// The org that signs: its name, Domain or MSP ID.
    pub org: Option<&'a str>,
    pub origin: Origin,
    pub end: End,
}

impl Choice<'_> {
    pub(super) fn takes(&self, channel: &Channel) -> bool {
        self.channel.is_none_or(|name| channel.name == name)
    }
}

/// Where an update comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// It is computed from the wanted configuration.
    Wanted,
    /// It already exists, and others may have signed it.
    Given,
}

/// What happens to a signed update.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// It is sent to orderers.
    Sent,
    /// It is printed, for others.
    Printed,
}

/// An org, and the channels that it updates.
struct Acting<'n> {
    org: &'n Org,
    channels: Vec<&'n Channel>,
    /// An orderer that is replaced.
    replaced: Option<NodeId>,
}

/// The steps that update channels: one for each namespace with orgs that sign. If an orderer is replaced, its org updates its channels.
pub fn updates(
    network: &Network,
    choice: Choice<'_>,
    replaced: Option<NodeId>,
    run: Run<'_>,
    problems: &mut Problems,
) -> Result<Steps, Stop> {
    steps::check(network, choice.channel, choice.org, problems);
    problems.stop_on_errors()?;
    let mut by_namespace: Vec<Acting<'_>> = Vec::new();
    for channel in network
        .channels
        .iter()
        .filter(|channel| choice.takes(channel))
        .filter(|channel| replaced.is_none_or(|node| replacement::has(channel, node)))
    {
        let org = replaced.map(|node| network.org(node.org()));
        let Some(org) = org.or_else(|| acting(network, channel, choice.org)) else {
            continue;
        };
        match by_namespace
            .iter_mut()
            .find(|known| known.org.namespace == org.namespace)
        {
            Some(known) => known.channels.push(channel),
            None => by_namespace.push(Acting {
                org,
                channels: vec![channel],
                replaced,
            }),
        }
    }
    let peer = network.nodes().find(|node| node.role == Role::Peer);
    let (Some(peer), false) = (peer, by_namespace.is_empty()) else {
        let problem = Problem::new(
            Code::FK0762,
            "found no channel to update, or no peer whose image can run the update",
        );
        problems
            .push(problem.help("add the channel to network.yaml; to create an update without the cluster, use `fabkube channel update --from BLOCK` (`fabkube explain channels`)"));
        return Err(Stop::Reported);
    };
    let Some(image) = &network.flow.fabkube else {
        problems.push(missing_image());
        return Err(Stop::Reported);
    };
    let steps = by_namespace.iter().map(|acting| {
        let mut step = step(network, acting, &peer.image, choice, run);
        step.fabkube = Some(Fabkube {
            image: image.clone(),
            path: TOOLS,
        });
        (acting.org, step)
    });
    Ok(Steps::new(network, run, "update", steps.collect()))
}

/// The problem that no image of fabkube is set. None is published, so there is no default.
pub fn missing_image() -> Problem {
    let image = concat!("registry.example.com/fabkube:", env!("CARGO_PKG_VERSION"));
    let message =
        "`flow update` needs an image of fabkube, but `flow.fabkube.image.repository` is not set";
    Problem::new(Code::FK0772, message).help(format!(
        "in a clone of fabkube, run `docker build -t {image} .`\n\
         then `kind load docker-image {image}`, or with your registry's name `docker push {image}`\n\
         then write in values.yaml: `flow: {{fabkube: {{image: {{registry: registry.example.com, repository: fabkube}}}}}}`"
    ))
}

/// The org that updates a channel: the chosen one, or the first with peers in it, or the first that orders it.
fn acting<'n>(network: &'n Network, channel: &Channel, chosen: Option<&str>) -> Option<&'n Org> {
    let find = |is_it: &dyn Fn(&Org) -> bool| network.orgs.iter().find(|org| is_it(org));
    if chosen.is_some() {
        return find(&|org| is_chosen(org, chosen));
    }
    find(&|org| channel.members.contains(&org.id))
        .or_else(|| find(&|org| channel.config.is_ordered_by(org.id)))
}

/// A chosen org signs alone; otherwise all orgs with keys in its namespace sign. The script skips orgs that the channel does not
/// have at that time, since an org that leaves may still have to sign.
fn step(
    network: &Network,
    Acting {
        org,
        channels,
        replaced,
    }: &Acting<'_>,
    image: &Image,
    choice: Choice<'_>,
    run: Run<'_>,
) -> Step {
    let is_with = |other: &&Org| {
        choice.org.is_none() && other.namespace == org.namespace && other.id != org.id
    };
    let others: Vec<&Org> = network.orgs.iter().filter(is_with).collect();
    let path = |other: &Org| format!("/signers/{}", other.name);
    let own = format!("{} {}", org.msp_id, CliPaths::STANDARD.msp);
    let signers = others
        .iter()
        .map(|other| format!("{} {}", other.msp_id, path(other)));
    let line = |channel: &&Channel| {
        let without = replaced.map(|_| format!(" {}", replacement::file_of(channel)));
        let without = without.unwrap_or_default();
        format!("{} {}{without}", channel.name, file_of(channel))
    };
    let files = channels.iter().map(line);
    let variables = vec![
        ("UPDATES", files.collect::<Vec<_>>().join("\n")),
        (
            "SIGNERS",
            [own]
                .into_iter()
                .chain(signers)
                .collect::<Vec<_>>()
                .join("\n"),
        ),
        ("ORDERERS", orderers(network)),
        ("CONSENTERS", consenters(network, channels)),
        ("ORIGIN", choice.origin.as_str().to_owned()),
        ("END", choice.end.as_str().to_owned()),
        ("FABKUBE", format!("{TOOLS}/fabkube")),
    ];
    let mut step = Step::new(network, org, Action::UpdateChannels, run, image).with_env(variables);
    // The step acts for several orgs, so its name contains none.
    step.name = names::job(&network.name, "update", run.mark);
    step.files = channels
        .iter()
        .map(|channel| files_of(network, channel, run))
        .chain([orderers_roots(network)])
        .collect();
    step.signers = others
        .iter()
        .map(|other| Signer {
            org: other.name.clone(),
            path: path(other),
        })
        .collect();
    step.joining =
        replaced.map(|node| Box::new(replacement::joining(network, node, channels, run)));
    step
}

/// Consenters that run here: `host:port` in channels, the address in the cluster, and the file with the root certificate.
fn consenters(network: &Network, channels: &[&Channel]) -> String {
    let all = channels
        .iter()
        .flat_map(|channel| channel.config.consenters());
    let line = |consenter: &Consenter| {
        let node = network.node(consenter.node()?);
        let root = OrgRoot::of(network.org(node.id.org())).file;
        Some(format!(
            "{} {} {root}",
            consenter.address.deployed(),
            node.address
        ))
    };
    all.filter_map(line)
        .collect::<BTreeSet<_>>()
        .into_iter()
        .collect::<Vec<_>>()
        .join("\n")
}

/// The ConfigMap with a channel's wanted configuration, or with its update. Each run has its own, because the content may differ.
pub fn files_of(network: &Network, channel: &Channel, run: Run<'_>) -> String {
    names::job(
        &network.name,
        &format!("update-{}", names::slug(&channel.name)),
        run.mark,
    )
}

/// The file in it.
pub fn file_of(channel: &Channel) -> String {
    format!("{}.wanted", channel.name)
}

impl Origin {
    /// The script's word.
    fn as_str(self) -> &'static str {
        match self {
            Origin::Wanted => "wanted",
            Origin::Given => "given",
        }
    }
}

impl End {
    /// The script's word.
    fn as_str(self) -> &'static str {
        match self {
            End::Sent => "sent",
            End::Printed => "printed",
        }
    }
}
