//! The settings of flows' pods. `network::flow` describes what flows do.

use crate::diag::{Code, Problem};
use crate::input;
use crate::input::values::BackupSettings;
use crate::network::flow::Flow;
use crate::network::flow::backups::Store;
use crate::network::resolve::context::Context;
use crate::network::resolve::pod::{self, settings};
use crate::network::{addresses, names};
use crate::yaml::Spanned;
use std::collections::BTreeMap;

/// The help for names of objects that flows use.
const IN_EACH_NAMESPACE: &str = "write the name of one that exists in each namespace with nodes";

/// The settings that all flows share. `hosts` has the IP address of each host that DNS does not resolve.
pub fn flow(cx: &Context<'_>, hosts: &BTreeMap<String, String>) -> Flow {
    let given = &cx.inputs.values.settings.flow;
    let (application, component) = names::FLOW;
    let labels = names::labels(&cx.network, application, component, None);
    let image = settings::image(cx, &given.image, "");
    let base = pod::Base {
        hosts: Some(hosts),
        ..pod::Base::new(labels, image)
    };
    let mut template = pod::template(cx, &cx.inputs.values.pod("flow"), base);
    // A flow has only one pod.
    template.pod.topology_spread_constraints.clear();
    Flow {
        template,
        fabkube: input::given(&given.fabkube.image.repository)
            .then(|| settings::image(cx, &given.fabkube.image, env!("CARGO_PKG_VERSION"))),
        backups: backups(cx, &given.backup),
    }
}

/// Where backups are stored, if it is set.
fn backups(cx: &Context<'_>, given: &BackupSettings) -> Option<Store> {
    let BackupSettings { claim, s3, azure } = given;
    settings::check_name(cx, claim, "a PersistentVolumeClaim", IN_EACH_NAMESPACE);
    let mut stores = Vec::new();
    if input::given(claim) {
        let name = claim.value.clone();
        stores.push((Store::Claim { name }, claim));
    }
    if let Some((url, secret)) = by_http(cx, &s3.url, &s3.secret) {
        let region = input::given_or(&s3.region, "us-east-1").to_owned();
        let store = Store::S3 {
            url,
            region,
            secret,
        };
        stores.push((store, &s3.url));
    }
    if let Some((url, secret)) = by_http(cx, &azure.url, &azure.secret) {
        stores.push((Store::Azure { url, secret }, &azure.url));
    }
    if stores.len() > 1 {
        let problem = Problem::new(
            Code::FK0763,
            "`flow.backup` names several stores, but backups go to only one",
        );
        let problem = problem.at_all(stores.iter().map(|(_, setting)| setting.place.clone()));
        cx.report(problem.help("keep one of `claim`, `s3` and `azure`"));
    }
    stores.pop().map(|(store, _)| store)
}

/// The URL of a store, and the Secret with its credentials.
fn by_http(
    cx: &Context<'_>,
    url: &Spanned<String>,
    secret: &Spanned<String>,
) -> Option<(String, String)> {
    if !input::given(url) {
        return None;
    }
    if !url.starts_with("https://") && !url.starts_with("http://") {
        let problem = Problem::new(
            Code::FK0224,
            format!("invalid URL `{}`", addresses::without_user(url)),
        );
        cx.report(problem.at(&url.place).help("start it with `https://`"));
    }
    if !input::given(secret) {
        let problem = Problem::new(
            Code::FK0217,
            "the store in `flow.backup` needs a `secret` with its credentials",
        );
        cx.report(problem.at(&url.place).help(
            "write the name of a Secret that exists in each namespace with nodes (`fabkube explain backup`)",
        ));
    }
    settings::check_name(cx, secret, "a Secret", IN_EACH_NAMESPACE);
    Some((url.trim_end_matches('/').to_owned(), secret.value.clone()))
}
