//! The settings of the operator, flows and backups. `network::agent` builds their pods.

use super::monitoring;
use crate::context::Context;
use crate::pod::{self, settings};
use fabkube_diagnostics::{Code, Problem, ValuesFile, advice, command};
use fabkube_network::agent::{AgentConfig, Operator, missing_image_problem};
use fabkube_network::backup::{BackupConfig, BackupLocation, Schedule};
use fabkube_network::kubernetes::cron;
use fabkube_network::{Image, Org, PodTemplate, addresses, names};
use fabkube_project::is_non_empty;
use fabkube_project::values::BackupSettings;
use fabkube_yaml::Spanned;
use std::collections::BTreeMap;

/// The help for names of objects that backups use.
const EXISTING_OBJECT_HELP: &str =
    "write the name of one that exists in the network's first namespace";

/// Kubernetes appends 11 characters to the name of a CronJob to name its Jobs.
const MAX_CRON_JOB_NAME_LENGTH: usize = names::MAX_LABEL_LENGTH - 11;

/// The region of a store without one, and of Amazon's hosts that name none.
const DEFAULT_S3_REGION: &str = "us-east-1";

const CHANGE_ID_DIGEST_BYTES: usize = 6;

/// Annotations that keep out the sidecars of service meshes, with which a Job would never end.
const NO_SIDECAR_ANNOTATIONS: [(&str, &str); 2] = [
    ("linkerd.io/inject", "disabled"),
    ("sidecar.istio.io/inject", "false"),
];

/// The domains of the orgs in each namespace.
fn domains_by_namespace(orgs: &[Org]) -> BTreeMap<&str, Vec<&str>> {
    let mut domains = BTreeMap::<_, Vec<_>>::new();
    for org in orgs {
        domains
            .entry(&*org.namespace)
            .or_default()
            .push(&*org.domain);
    }
    domains
}

/// The pod template of the Jobs, by the name of each namespace with orgs. `hosts` has the IP
/// address of each host that DNS does not resolve.
pub(crate) fn job_pods(
    cx: &Context<'_>,
    orgs: &[Org],
    hosts: &BTreeMap<String, String>,
) -> BTreeMap<String, PodTemplate> {
    domains_by_namespace(orgs)
        .into_iter()
        .map(|(namespace, domains)| (namespace.to_owned(), job_pod(cx, &domains, hosts)))
        .collect()
}

fn job_pod(
    cx: &Context<'_>,
    org_domains: &[&str],
    ips_by_host: &BTreeMap<String, String>,
) -> PodTemplate {
    let image = settings::resolve_image(
        cx,
        &cx.inputs.values.settings.jobs.image,
        settings::NO_DEFAULT_TAG,
    );
    let labels = names::network_wide_labels(&cx.network_name, names::FLOW_PROGRAM, names::FLOW);
    let managed_parts = pod::ManagedParts {
        extra_hosts: Some(ips_by_host),
        ..pod::ManagedParts::new(labels, image)
    };
    let mut template = pod::template(
        cx,
        &cx.inputs.values.agent_pod_settings(org_domains, "jobs"),
        managed_parts,
    );

    // A Job has only one pod, so there is nothing to spread.
    template.pod.topology_spread_constraints.clear();
    for (key, value) in NO_SIDECAR_ANNOTATIONS {
        template
            .pod
            .annotations
            .entry(key.to_owned())
            .or_insert_with(|| value.to_owned());
    }
    template
}

/// Reads the settings of the agents (Jobs, operator and backups) and fabkube's own image from
/// values.yaml, and reports invalid ones.
pub(crate) fn resolve(cx: &Context<'_>, orgs: &[Org]) -> AgentConfig {
    let values = &cx.inputs.values.settings;
    let image_settings = &values.fabkube.image;
    let has_image = is_non_empty(&image_settings.repository)
        && (is_non_empty(&image_settings.tag) || is_non_empty(&image_settings.digest));
    let image =
        has_image.then(|| settings::resolve_image(cx, image_settings, settings::NO_DEFAULT_TAG));
    let operator_enabled = &values.operator.enabled;
    let schedule = &values.backup.schedule;
    if !has_image && operator_enabled.value {
        let manual_command = command::apply();
        let problem = missing_image_problem("the operator", &manual_command);
        cx.report(problem.at(&operator_enabled.place));
    } else if !has_image && is_non_empty(schedule) {
        let manual_command = command::on_cluster("backup create");
        let problem = missing_image_problem("`backup.schedule`", &manual_command);
        cx.report(problem.at(&schedule.place));
    }

    for change_id in &values.operator.allow {
        check_change_id(cx, change_id);
    }

    let has_jobs = values.jobs.enabled.unwrap_or(true) && !operator_enabled.value;
    if has_jobs {
        check_scheduling_constraints(cx, orgs, "jobs");
    } else if operator_enabled.value {
        check_scheduling_constraints(cx, orgs, names::OPERATOR);
    }

    AgentConfig {
        has_jobs,
        operator: match &image {
            Some(image) if operator_enabled.value => Some(build_operator(cx, orgs, image)),
            _ => None,
        },
        allowed_changes: values
            .operator
            .allow
            .iter()
            .map(|change_id| change_id.value.clone())
            .collect(),
        backups: read_backup_config(cx, &values.backup),
        image,
    }
}

fn check_change_id(cx: &Context<'_>, id: &Spanned<String>) {
    let ends_with_digest = id.rsplit_once('-').is_some_and(|(_, digest)| {
        hex::decode(digest).is_ok_and(|bytes| bytes.len() == CHANGE_ID_DIGEST_BYTES)
    });
    if !ends_with_digest {
        let message = format!("invalid ID `{id}` in `operator.allow`");
        let help = advice!(
            "remove it; if the operator needs consent, {} shows the ID, such as \
             `downgrade-5874c997aba6`",
            command::status()
        );
        cx.report_at(Code::NoConsent, &id.place, message, help);
    }
}

/// Warns if the key of an org's administrator would leave the machines that the org has chosen.
fn check_scheduling_constraints(cx: &Context<'_>, orgs: &[Org], component: &str) {
    for (namespace, org_domains) in domains_by_namespace(orgs) {
        if let Some(place) = cx
            .inputs
            .values
            .find_ignored_scheduling_constraint(&org_domains, component)
        {
            let message = format!(
                "this choice of machines does not apply to the pod that mounts the administrators' keys \
                 of all orgs in `{namespace}`"
            );
            let help = format!(
                "choose its machines with `{component}.nodeSelector`; a new network can instead give \
                 each org its own pod, with `namespaces.mode: per-org`"
            );
            cx.report_at(Code::ContradictorySetting, &place, message, help);
        }
    }
}

/// Reports a network name that is valid itself, but makes the name of an agent too long.
fn check_name_length(cx: &Context<'_>, agent_name: &str, max_length: usize) {
    let network_name = &cx.inputs.values.settings.network.name;
    // An invalid name of the network itself is already reported.
    if names::check_dns_1035_label(network_name, names::MAX_LABEL_LENGTH).is_err() {
        return;
    }

    if let Err(reason) = names::check_dns_1035_label(agent_name, max_length) {
        let message = format!("invalid name `{agent_name}`: {reason}");
        let help = "shorten `network.name`";
        cx.report_at(
            Code::InvalidKubernetesName,
            &network_name.place,
            message,
            help,
        );
    }
}

fn build_operator(cx: &Context<'_>, orgs: &[Org], image: &Image) -> Operator {
    let labels = names::network_wide_labels(&cx.network_name, "fabkube", names::OPERATOR);
    let name = names::operator(&cx.network_name);
    check_name_length(cx, &name, names::MAX_LABEL_LENGTH);

    let mut workloads = BTreeMap::new();
    for (namespace, domains) in domains_by_namespace(orgs) {
        let settings = cx
            .inputs
            .values
            .agent_pod_settings(&domains, names::OPERATOR);
        let managed_parts = pod::ManagedParts::new(labels.clone(), image.clone());
        let mut workload = pod::workload(cx, &name, namespace, &settings, managed_parts);
        // The operator has only one pod in each namespace, so there is nothing to spread.
        workload.template.pod.topology_spread_constraints.clear();
        workloads.insert(namespace.to_owned(), workload);
    }

    Operator {
        workloads,
        service_monitor: monitoring::for_operator(cx, labels),
    }
}

fn read_backup_config(cx: &Context<'_>, backup_settings: &BackupSettings) -> BackupConfig {
    let location = read_backup_location(cx, backup_settings);
    let BackupSettings { schedule, keep, .. } = backup_settings;
    if schedule.is_empty() {
        return BackupConfig {
            location,
            schedule: None,
        };
    }

    let cron_job_name = names::scheduled_backup(&cx.network_name);
    check_name_length(cx, &cron_job_name, MAX_CRON_JOB_NAME_LENGTH);
    if matches!(location, BackupLocation::Folder { .. }) {
        let message = "scheduled backups cannot be written to a folder on your machine";
        let help = advice!(
            "set `backup.claim`, `backup.s3` or `backup.azure` in {} (`fabkube explain backup`)",
            ValuesFile
        );
        cx.report_at(Code::InvalidBackupSettings, &schedule.place, message, help);
    }
    if !cron::is_valid_schedule(schedule) {
        let message = format!("invalid schedule `{schedule}`");
        let help =
            "write minute, hour, day, month and weekday: `0 3 * * *` is every night at three";
        cx.report_at(Code::InvalidBackupSettings, &schedule.place, message, help);
    }
    if keep.value < 1 {
        let message = format!("invalid number of backups to keep: `{keep}`");
        let help = "write a number of at least 1";
        cx.report_at(Code::InvalidBackupSettings, &keep.place, message, help);
    }

    BackupConfig {
        location,
        schedule: Some(Schedule {
            cron: schedule.value.clone(),
            // A negative number is reported above, so its sign does not matter.
            keep: keep.value.unsigned_abs(),
        }),
    }
}

fn read_backup_location(cx: &Context<'_>, backup_settings: &BackupSettings) -> BackupLocation {
    let BackupSettings {
        folder,
        claim,
        s3,
        azure,
        ..
    } = backup_settings;
    settings::check_name(cx, claim, "a PersistentVolumeClaim", EXISTING_OBJECT_HELP);
    check_not_set_without_url(cx, &s3.region, &s3.url);
    check_not_set_without_url(cx, &s3.secret, &s3.url);
    check_not_set_without_url(cx, &azure.secret, &azure.url);

    if let Err(reason) = names::check_label_value(&s3.region) {
        let message = format!("invalid region `{}`: {reason}", s3.region);
        let help = "write the bucket's region, such as `eu-central-1`";
        cx.report_at(Code::InvalidBackupSettings, &s3.region.place, message, help);
    }

    // Read both the S3 and the Azure settings, so that mistakes in either are reported.
    let s3_url = read_store_url(cx, &s3.url);
    let s3_region = fabkube_project::non_empty_or(&s3.region, DEFAULT_S3_REGION).to_owned();
    if let Some((message, help)) = amazon_url_mistake(&s3_url, &s3_region) {
        cx.report_at(Code::MisreadAmazonUrl, &s3.url.place, message, help);
    }
    let s3_secret = read_store_secret(cx, &s3.secret);
    let azure_url = read_store_url(cx, &azure.url);
    let azure_secret = read_store_secret(cx, &azure.secret);
    check_at_most_one_store(cx, &[folder, claim, &s3.url, &azure.url]);

    if is_non_empty(&azure.url) {
        BackupLocation::Azure {
            url: azure_url,
            secret: azure_secret,
        }
    } else if is_non_empty(&s3.url) {
        BackupLocation::S3 {
            url: s3_url,
            region: s3_region,
            secret: s3_secret,
        }
    } else if is_non_empty(claim) {
        BackupLocation::Claim {
            name: claim.value.clone(),
        }
    } else {
        BackupLocation::Folder {
            path: fabkube_project::non_empty_or(folder, "backups").into(),
        }
    }
}

/// Reports a setting of a store whose `url` is not set.
fn check_not_set_without_url(cx: &Context<'_>, setting: &Spanned<String>, url: &Spanned<String>) {
    if is_non_empty(setting) && url.is_empty() {
        let message = "this store for backups has no `url`";
        let help = "add `url`, or remove this setting";
        cx.report_at(Code::InvalidBackupSettings, &setting.place, message, help);
    }
}

fn check_at_most_one_store(cx: &Context<'_>, store_settings: &[&Spanned<String>]) {
    let places: Vec<_> = store_settings
        .iter()
        .filter(|setting| is_non_empty(setting))
        .map(|setting| setting.place.clone())
        .collect();
    if places.len() > 1 {
        let message = "`backup` names several stores, but backups go to only one";
        let problem = Problem::new(Code::InvalidBackupSettings, message).at_places(places);
        cx.report(problem.help("keep one of `folder`, `claim`, `s3` and `azure`"));
    }
}

/// Checks the URL of a bucket or container, and removes a trailing slash.
fn read_store_url(cx: &Context<'_>, url: &Spanned<String>) -> String {
    let without_scheme = url.strip_prefix("https://").or(url.strip_prefix("http://"));
    let is_valid = without_scheme.is_some_and(|host_and_path| {
        let has_bucket = host_and_path.trim_end_matches('/').contains('/');
        let has_credentials_or_query = host_and_path.contains(['@', '?']);
        let has_placeholder_or_space = host_and_path.contains(['{', '<', ' ']);
        has_bucket && !has_credentials_or_query && !has_placeholder_or_space
    });
    if !url.is_empty() && !is_valid {
        let without_query = url.split('?').next().unwrap_or_default();
        let redacted_url = addresses::redact_userinfo(without_query);
        let message = format!("invalid URL `{redacted_url}`");
        let help = "write `https://HOST/BUCKET` or `https://HOST/CONTAINER` without `?` and `@`; \
                    credentials belong in the `secret`";
        cx.report_at(Code::InvalidAddress, &url.place, message, help);
    }

    if url.starts_with("http://") {
        let message = "the store for backups has no TLS";
        let help = "write `https://`; otherwise, others on the way can delete your backups";
        cx.report_at(Code::BackupStoreWithoutTls, &url.place, message, help);
    }
    url.trim_end_matches('/').to_owned()
}

/// The Secret with the credentials of a store, if it is set.
fn read_store_secret(cx: &Context<'_>, name: &Spanned<String>) -> Option<String> {
    settings::check_name(cx, name, "a Secret", EXISTING_OBJECT_HELP);
    is_non_empty(name).then(|| name.value.clone())
}

/// The message and the help for a URL of Amazon S3 that has its bucket in the host, or another
/// region than the one for which requests are signed.
fn amazon_url_mistake(url: &str, region: &str) -> Option<(String, String)> {
    // Such a URL is reported as invalid, and may contain a secret.
    if url.contains(['@', '?']) {
        return None;
    }
    let (authority, path) = url.split_once("://")?.1.split_once('/')?;
    let host = authority.split(':').next()?.to_ascii_lowercase();
    let (name, domain) = ["amazonaws.com", "amazonaws.com.cn"]
        .into_iter()
        .find_map(|domain| Some((host.strip_suffix(domain)?.strip_suffix('.')?, domain)))?;

    let labels: Vec<_> = name.split('.').collect();
    let service_index = labels
        .iter()
        .rposition(|label| *label == "s3" || label.starts_with("s3-"))?;
    let (bucket_labels, service_labels) = labels.split_at(service_index);
    // Older hosts have the region after a dash, as in `s3-eu-west-1`.
    let host_region = service_labels
        .iter()
        .map(|label| {
            label
                .trim_start_matches("s3-")
                .trim_start_matches("website-")
        })
        .find(|label| {
            label.matches('-').count() >= 2 && label.ends_with(|c: char| c.is_ascii_digit())
        });

    // The host of a VPC endpoint begins with its ID, and not with a bucket.
    if !bucket_labels.is_empty() && labels.last() != Some(&"vpce") {
        let bucket = bucket_labels.join(".");
        let region = host_region.unwrap_or(region);
        return Some((
            format!("the bucket `{bucket}` must be in the URL's path, not in its host"),
            format!(
                "write `url: https://s3.{region}.{domain}/{bucket}/{path}` and `region: {region}`"
            ),
        ));
    }

    let url_region = host_region.unwrap_or(DEFAULT_S3_REGION);
    if url_region == region {
        return None;
    }
    let help = match host_region {
        Some(_) => format!("write `region: {url_region}` next to `url`"),
        None => format!("write `url: https://s3.{region}.{domain}/{path}`"),
    };
    let message = format!("the URL is for the region `{url_region}`, but `region` is `{region}`");
    Some((message, help))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amazon_urls_need_their_region_and_the_bucket_in_the_path() {
        for (host, region, is_right) in [
            ("s3.amazonaws.com", "us-east-1", true),
            ("s3.amazonaws.com", "eu-west-1", false),
            ("s3-eu-west-1.amazonaws.com", "eu-west-1", true),
            (
                "s3.dualstack.eu-west-1.amazonaws.com:443",
                "us-east-1",
                false,
            ),
            ("s3-fips.us-gov-west-1.amazonaws.com", "us-gov-west-1", true),
            ("s3.cn-north-1.amazonaws.com.cn", "us-east-1", false),
            ("s3-logs.s3.eu-west-1.amazonaws.com", "eu-west-1", false),
            (
                "bucket.vpce-1-a.s3.eu-west-1.vpce.amazonaws.com",
                "eu-west-1",
                true,
            ),
            ("minio.eu-west-1.elb.amazonaws.com", "us-east-1", true),
            ("s3.eu-west-1.example.com", "us-east-1", true),
        ] {
            let mistake = amazon_url_mistake(&format!("https://{host}/backups"), region);
            assert_eq!(mistake.is_none(), is_right, "{host}");
        }
    }
}
