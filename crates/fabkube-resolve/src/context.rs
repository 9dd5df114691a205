//! The input of every step of `resolve`: the user's files, the lock file, facts about the whole
//! network, and the problems.

use crate::channel_selection::{self, SelectedChannels};
use crate::others::PartnerNodes;
use fabkube_diagnostics::advice::Advice;
use fabkube_diagnostics::{Code, Place, Problem, Problems, Severity, Stop};
use fabkube_network::fabric::log_spec;
use fabkube_network::kubernetes::structures;
use fabkube_network::{Addressing, FabricVersion, Patch, Period, Stage, Tls, addresses, names};
use fabkube_project::lock::Lock;
use fabkube_project::values::{Values, is_default};
use fabkube_project::{AddressForm, Inputs};
use fabkube_yaml::{FreeMap, Spanned};
use std::cell::RefCell;
use std::collections::BTreeSet;
use time::Duration;

/// What every step of `resolve` reads, and where it reports problems.
pub(crate) struct Context<'a> {
    pub inputs: &'a Inputs,
    /// The lock file of the last run.
    pub lock: &'a Lock,
    /// How much of the network the command needs. The stage decides which steps and checks run, but
    /// never what a step builds.
    pub stage: Stage,
    /// The network's name: `network.name` of values.yaml.
    pub network_name: String,
    /// The cluster's DNS domain, `cluster.local` in most clusters.
    pub cluster_domain: String,
    pub addressing: Addressing,
    pub tls: Tls,
    /// How long new certificates are valid: `certificates.lifetime` of values.yaml.
    pub certificate_lifetime: Duration,
    /// The Fabric version that the user set; otherwise one that fits the files.
    pub version: FabricVersion,
    /// The channels that the files define.
    pub selected_channels: SelectedChannels<'a>,
    /// The addresses that other parties declared for their nodes.
    pub partner_nodes: PartnerNodes,
    /// The variables that fabkube has set in containers so far, and that `extraEnv` cannot replace.
    pub managed_variables: RefCell<BTreeSet<String>>,
    /// All problems that have been reported so far.
    pub problems: RefCell<Problems>,
}

impl<'a> Context<'a> {
    /// Reads the facts that the whole network shares; `problems` are those found so far.
    pub(crate) fn new(
        inputs: &'a Inputs,
        lock: &'a Lock,
        stage: Stage,
        mut problems: Problems,
    ) -> Self {
        let name = &inputs.values.settings.network.name;
        if let Err(reason) = names::check_dns_1035_label(name, names::MAX_LABEL_LENGTH) {
            let message = format!("invalid network name `{name}`: {reason}");
            let help = "use lower-case letters, digits and `-`; begin with a letter";
            problems.report_at(Code::InvalidKubernetesName, &name.place, message, help);
        }

        let selected_channels = SelectedChannels::new(inputs, lock);
        Self {
            inputs,
            lock,
            stage,
            network_name: name.value.clone(),
            version: channel_selection::choose_version(inputs, &selected_channels, &mut problems),
            selected_channels,
            certificate_lifetime: certificate_lifetime(&inputs.values, &mut problems),
            cluster_domain: cluster_domain(&inputs.values, &mut problems),
            addressing: resolve_addressing(inputs, lock, &mut problems),
            tls: tls_mode(inputs),
            partner_nodes: PartnerNodes::new(lock),
            managed_variables: RefCell::default(),
            problems: RefCell::new(problems),
        }
    }

    /// Whether one of the user's patches may replace an image.
    pub(crate) fn may_patch_images(&self) -> bool {
        let mut patches = self.inputs.values.settings.patches.iter();
        patches.any(|settings| {
            Patch::new(settings, BTreeSet::new(), self.version)
                .is_ok_and(|patch| patch.may_set_images)
        })
    }

    /// Records variables that fabkube sets in a container, so that patches cannot change them.
    pub(crate) fn record_managed_variables(&self, names: impl IntoIterator<Item = String>) {
        self.managed_variables.borrow_mut().extend(names);
    }

    /// Whether nodes require client certificates.
    pub(crate) fn has_mutual_tls(&self) -> bool {
        self.tls == Tls::On && self.inputs.values.settings.mutual_tls.value
    }

    /// Adds a problem to those of this run.
    pub(crate) fn report(&self, problem: Problem) {
        self.problems.borrow_mut().push(problem);
    }

    /// Adds the usual kind of problem, which has one place and a help text.
    pub(crate) fn report_at(
        &self,
        code: Code,
        place: &Place,
        message: impl Into<String>,
        help: impl Into<Advice>,
    ) {
        self.report(Problem::new(code, message).at(place).help(help));
    }

    /// Adds a problem with its place and a related one, such as a conflicting line.
    pub(crate) fn report_at_both(
        &self,
        code: Code,
        places: [&Place; 2],
        message: impl Into<String>,
        help: impl Into<Advice>,
    ) {
        let mut problems = self.problems.borrow_mut();
        problems.report_at_both(code, places, message, help);
    }

    /// Adds a problem that several things can have, so that one message lists them all. `item` is
    /// this one's entry in the list (see [`Problems::push_grouped`]).
    pub(crate) fn report_grouped(&self, problem: Problem, item: &str) {
        self.problems.borrow_mut().push_grouped(problem, item);
    }

    /// Reports mistakes in one of Kubernetes' structures, such as a `Container`.
    pub(crate) fn check_kubernetes_structure(&self, structure: &str, entries: &FreeMap) {
        structures::check_structure(&mut self.problems.borrow_mut(), structure, entries);
    }

    /// Reports a logging specification with which Fabric's programs do not start.
    pub(crate) fn check_log_spec(&self, spec: &Spanned<String>) {
        log_spec::check(spec, &spec.place, &mut self.problems.borrow_mut());
    }

    /// The full DNS name of a Service.
    pub(crate) fn service_fqdn(&self, service: &str, namespace: &str) -> String {
        addresses::service_fqdn(service, namespace, &self.cluster_domain)
    }

    /// Every DNS name of a Service, shortest first.
    pub(crate) fn service_names(&self, service: &str, namespace: &str) -> [String; 4] {
        addresses::service_names(service, namespace, &self.cluster_domain)
    }

    /// How many problems there are so far: a checkpoint for [`Self::errors_since`].
    pub(crate) fn problem_checkpoint(&self) -> usize {
        self.problems.borrow().iter().count()
    }

    /// The errors that were reported after a checkpoint.
    pub(crate) fn errors_since(&self, checkpoint: usize) -> Vec<Code> {
        let problems = self.problems.borrow();
        problems
            .iter()
            .skip(checkpoint)
            .filter(|problem| problem.severity == Severity::Error)
            .map(|problem| problem.code)
            .collect()
    }

    pub(crate) fn has_errors_since(&self, checkpoint: usize) -> bool {
        !self.errors_since(checkpoint).is_empty()
    }

    pub(crate) fn has_errors(&self) -> bool {
        self.problems.borrow().has_errors()
    }

    /// Fails with `Stop` if any error has been reported so far.
    pub(crate) fn stop_on_errors(&self) -> Result<(), Stop> {
        self.problems.borrow().stop_on_errors()
    }

    /// Whether channels are read exactly as configtxgen reads them, without any guess.
    pub(crate) fn mimics_configtxgen(&self) -> bool {
        self.inputs.address_form == AddressForm::AsWritten
    }

    /// Runs a step whose mistakes must not prevent generating keys. At the stage `Keys`, the step's
    /// problems are dropped, and after an error its result is replaced by the default.
    pub(crate) fn ignore_errors_at_keys_stage<T: Default>(&self, step: impl FnOnce() -> T) -> T {
        if self.stage > Stage::Keys {
            return step();
        }

        let earlier_problems = self.problems.take();
        let result = step();
        let step_problems = self.problems.replace(earlier_problems);
        if step_problems.has_errors() {
            T::default()
        } else {
            result
        }
    }
}

/// Reads the cluster's DNS domain from values.yaml, without a trailing dot. Adds a problem if it is
/// invalid.
pub fn cluster_domain(values: &Values, problems: &mut Problems) -> String {
    let domain = &values.settings.cluster_domain;
    let name = domain.strip_suffix('.').unwrap_or(domain.as_str());
    let has_invalid_label = name
        .split('.')
        .any(|label| names::check_dns_1035_label(label, names::MAX_LABEL_LENGTH).is_err());
    if name.is_empty() || has_invalid_label {
        let message = format!("invalid cluster domain `{domain}`");
        let help = "write the DNS domain of the cluster: `cluster.local` in most clusters";
        problems.report_at(Code::InvalidKubernetesName, &domain.place, message, help);
    }
    name.to_owned()
}

/// `tlsEnabled` of network.yaml, if it is set.
pub(super) fn tls_setting(inputs: &Inputs) -> Option<&Spanned<bool>> {
    inputs
        .network
        .as_ref()
        .and_then(|network| network.content.tls_enabled.as_ref())
}

/// Whether the network uses TLS: it does unless PIVT's `tlsEnabled` switches it off.
fn tls_mode(inputs: &Inputs) -> Tls {
    if tls_setting(inputs).is_some_and(|tls| !tls.value) {
        Tls::Off
    } else {
        Tls::On
    }
}

/// How nodes are addressed: by `addressing` of values.yaml; else by PIVT's `useActualDomains`; else
/// by the lock file, which knows what existing keys need.
fn resolve_addressing(inputs: &Inputs, lock: &Lock, problems: &mut Problems) -> Addressing {
    let setting = &inputs.values.settings.addressing;
    let Some(addressing) = setting.variant() else {
        let message = format!("unknown addressing `{setting}`");
        let help = "write `service` or `domain`";
        problems.report_at(Code::InvalidSetting, &setting.place, message, help);
        return Addressing::Service;
    };

    let use_actual_domains = inputs
        .network
        .as_ref()
        .and_then(|file| file.content.use_actual_domains.as_ref());
    let defaults_to_domain = match use_actual_domains {
        Some(flag) => flag.value,
        None => lock.addressing == Addressing::Domain.as_str(),
    };
    if is_default(setting) && defaults_to_domain {
        Addressing::Domain
    } else {
        addressing
    }
}

fn certificate_lifetime(values: &Values, problems: &mut Problems) -> Duration {
    let setting = &values.settings.certificates.lifetime;
    match setting.parse() {
        Ok(Period(lifetime)) if lifetime.is_positive() => lifetime,
        _ => {
            let message = format!("invalid lifetime `{setting}`");
            let help = "write a number with `h`, `d`, `w` or `y`, such as `90d`";
            problems.report_at(Code::InvalidSetting, &setting.place, message, help);
            Duration::ZERO
        }
    }
}
