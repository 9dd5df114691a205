//! Checks a whole `crypto-config` folder, and assigns the problems to its certificates.

use super::check::Check;
use super::found::{self, FoundOrg};
use super::inventory::{Entry, EntryRole, entries};
use super::layout;
use super::missing::Missing;
use super::plan::{Member, Usage};
use super::unnamed::note_unnamed;
use super::{Request, recorded};
use fabkube_model::diag::{Code, Place, Problem, Problems, Severity, Stop, count};
use fabkube_model::network::Org;
use fabkube_model::store::Keys;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The result of [`verify`].
#[derive(Debug)]
pub struct Verified {
    pub rows: Vec<Row>,
    /// Problems that belong to no row.
    pub others: Vec<Problem>,
}

/// One certificate, or an org's MSP folder.
#[derive(Debug)]
pub struct Row {
    pub subject: Subject,
    pub problems: Vec<Problem>,
}

/// What a row is about.
#[derive(Debug)]
pub enum Subject {
    Certificate(Box<Entry>),
    /// The org's own MSP, which channels contain.
    Msp {
        org: String,
        path: PathBuf,
        /// Whether it contains a CA, which every MSP needs.
        is_here: bool,
    },
}

/// Checks everything that the network needs, and generates nothing. Problems are in `problems` and
/// in the rows.
pub fn verify(request: &Request<'_>, problems: &mut Problems) -> Result<Verified, Stop> {
    let Request { network, store, .. } = *request;
    let known = problems.iter().count();
    let found = found::read(network, store, problems)?;
    let without_ca = recorded::check(request, &found, problems)?;
    let mut rows = Vec::new();
    let mut absent = Vec::new();
    for (index, (org, found)) in network.orgs.iter().zip(&found).enumerate() {
        let all = entries(org, found, store);
        let missing = Missing::of(org, found);
        if !without_ca.contains(&index) {
            missing.check(request, org, found, problems);
            Check::new(request, org, found, &missing).run(problems);
            absent.extend(incomplete_folders(request, org, found, &missing));
            let keys = request.policy.keys.of_org(found.has_keys());
            note_missing_keys(org, &store.path(&org.dir()), keys, &all, problems);
        }
        let is_here = !found.msp.cacerts.is_empty();
        rows.push(Subject::Msp {
            org: org.domain.clone(),
            path: store.path(&layout::org_msp(org)),
            is_here,
        });
        rows.extend(
            all.into_iter()
                .map(|entry| Subject::Certificate(Box::new(entry))),
        );
    }
    let is_here = |subject: &Subject| matches!(subject, Subject::Certificate(entry) if entry.certificate.is_some());
    if !rows.is_empty() && !rows.iter().any(is_here) {
        // This is probably the wrong folder.
        let dir = store.path(Path::new(""));
        problems.push(
            Problem::new(
                Code::FK0301,
                format!(
                    "`{}` contains no certificates of this network",
                    dir.display()
                ),
            )
            .at(&Place::file(&dir))
            .help(
                "select another folder with `--crypto-dir DIR`, or generate certificates with \
                 `fabkube crypto generate`",
            ),
        );
    }
    if !absent.is_empty() {
        let places = absent.iter().map(|dir| Place::file(&store.path(dir)));
        let problem = Problem::new(
            Code::FK0342,
            format!(
                "keys, certificates or MSP files are missing in {}",
                count(absent.len(), "folder")
            ),
        );
        problems.push(
            problem
                .at_all(places)
                .help("run `fabkube crypto generate` on the machine that has the CA's key"),
        );
    }
    note_unnamed(network, store, problems)?;
    Ok(assign(rows, problems.iter().skip(known)))
}

/// The folders with missing files that can be generated.
fn incomplete_folders(
    request: &Request<'_>,
    org: &Org,
    found: &FoundOrg,
    missing: &Missing,
) -> Vec<PathBuf> {
    let authorities = missing
        .authorities
        .iter()
        .map(|authority| layout::authority_dir(org, *authority));
    let own = (!missing.files.is_empty()).then(|| layout::org_msp(org));
    let members: Vec<_> = Member::all(org).collect();
    let of_members = missing
        .makeable(request, found)
        .map(|missing| layout::member_dir(org, members[missing.index]));
    authorities.chain(own).chain(of_members).collect()
}

/// Adds a note about missing keys that are not reported one by one.
fn note_missing_keys(
    org: &Org,
    dir: &Path,
    keys: Keys,
    entries: &[Entry],
    problems: &mut Problems,
) {
    let without: Vec<&Entry> = entries
        .iter()
        .filter(|entry| entry.certificate.is_some() && !entry.has_key)
        .collect();
    let missing = without.len();
    let message = match keys {
        Keys::NotNeeded if missing > 0 => format!(
            "{missing} of {} certificates of `{}` have no private key here, and none was required",
            entries.len(),
            org.domain
        ),
        Keys::Needed if without.iter().any(|entry| entry.role == EntryRole::Ca) => format!(
            "a CA of `{}` has no private key here, so it cannot issue new certificates",
            org.domain
        ),
        Keys::NotNeeded | Keys::Needed | Keys::WhereAnyAre => return,
    };
    let problem = Problem::new(Code::FK0344, message).at(&Place::file(dir));
    problems.push(problem.help("this is fine if the keys are kept in another place"));
}

/// Assigns every problem to the rows of its places: the certificate itself, otherwise its folder.
/// Notes belong to no row.
fn assign<'p>(subjects: Vec<Subject>, problems: impl Iterator<Item = &'p Problem>) -> Verified {
    let mut row_of = BTreeMap::new();
    for (index, subject) in subjects.iter().enumerate() {
        row_of.entry(subject.folder()).or_insert(index);
    }
    row_of.extend(
        subjects
            .iter()
            .enumerate()
            .map(|(index, subject)| (subject.path().to_path_buf(), index)),
    );
    let mut rows: Vec<Row> = subjects
        .into_iter()
        .map(|subject| Row {
            subject,
            problems: Vec::new(),
        })
        .collect();
    let mut others = Vec::new();
    for problem in problems {
        let places = problem
            .places
            .iter()
            .filter(|_| problem.severity != Severity::Note)
            .map(|place| Path::new(place.name()));
        // The deepest folder counts.
        let indices: BTreeSet<usize> = places
            .filter_map(|place| place.ancestors().find_map(|folder| row_of.get(folder)))
            .copied()
            .collect();
        indices
            .iter()
            .for_each(|index| rows[*index].problems.push(problem.clone()));
        if indices.is_empty() {
            others.push(problem.clone());
        }
    }
    Verified { rows, others }
}

impl Subject {
    /// The certificate, or the folder.
    pub fn path(&self) -> &Path {
        match self {
            Subject::Certificate(entry) => &entry.path,
            Subject::Msp { path, .. } => path,
        }
    }

    /// The folder whose problems belong to this row: `ca` or `tls`; for a member's identity, the
    /// member's whole folder.
    fn folder(&self) -> PathBuf {
        let (path, levels) = match self {
            Subject::Msp { path, .. } => (path, 0),
            Subject::Certificate(entry)
                if entry.role == EntryRole::Ca || entry.usage == Usage::Tls =>
            {
                (&entry.path, 1)
            }
            Subject::Certificate(entry) => (&entry.path, 3),
        };
        path.ancestors().nth(levels).unwrap_or(path).to_path_buf()
    }
}
