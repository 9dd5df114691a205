//! The objects whose rendered text differs between BASE and the user's files.

use super::Side;
use super::fields::{self, FieldChange};
use fabkube_desired::ObjectKey;
use fabkube_kubernetes::offline;
use fabkube_project::lock::folder_key;
use fabkube_reconcile::observed::ObjectState;
use fabkube_render::ComparableManifest;
use rayon::prelude::*;
use std::collections::{BTreeMap, BTreeSet};

/// How each differing object differs, also those of the Jobs.
pub(super) struct Differences(BTreeMap<ObjectKey, Difference>);

pub(super) enum Difference {
    Added,
    Removed,
    Edited(Box<ObjectEdit>),
}

/// The differences between two versions of an object.
pub(super) struct ObjectEdit {
    /// All differing fields. Empty if only the order of keys differs.
    pub changes: Vec<FieldChange>,
    /// The differing fields that fabkube has not derived from other objects.
    pub own_changes: Vec<FieldChange>,
    /// Whether nothing differs but checksums, and the names that end with them.
    pub has_only_checksums: bool,
    /// What a cluster with the old version would say about the new one.
    pub state: ObjectState,
}

impl ObjectEdit {
    fn new(old: &ComparableManifest, new: &ComparableManifest) -> Self {
        let old = old.fields();
        let new = new.fields();
        let changes = fields::changes(&old.exact, &new.exact);
        let paths = changes.iter().map(|change| change.path.to_string());
        Self {
            own_changes: fields::changes(&old.without_repeats, &new.without_repeats),
            has_only_checksums: !changes.is_empty()
                && old.without_checksums == new.without_checksums,
            state: offline::state_of_changed(&old.exact, &new.exact, paths.collect()),
            changes,
        }
    }
}

impl Differences {
    /// `base` is `None` for a new network.
    pub(super) fn new(base: Option<&Side>, head: &Side) -> Self {
        let old_manifests = base.map(|base| &base.manifests);
        let new_manifests: Vec<_> = head.manifests.iter().collect();
        let mut differences: BTreeMap<_, _> = new_manifests
            .into_par_iter()
            .filter_map(|(object, new)| {
                let difference = match old_manifests.and_then(|old| old.get(object)) {
                    None => Difference::Added,
                    Some(old) if old.has_same_text(new) => return None,
                    Some(old) => Difference::Edited(ObjectEdit::new(old, new).into()),
                };
                Some((object.clone(), difference))
            })
            .collect();

        for (object, _) in old_manifests.iter().flat_map(|old| old.iter()) {
            if head.manifests.get(object).is_none() {
                differences.insert(object.clone(), Difference::Removed);
            }
        }
        Self(differences)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&ObjectKey, &Difference)> {
        self.0.iter()
    }

    pub(super) fn edit_of(&self, object: &ObjectKey) -> Option<&ObjectEdit> {
        match self.0.get(object)? {
            Difference::Edited(edit) => Some(edit),
            Difference::Added | Difference::Removed => None,
        }
    }

    /// The states that a plan would observe: of the objects that `apply` creates, and of those that
    /// it deletes.
    pub(super) fn states(&self, base: &Side, head: &Side) -> BTreeMap<ObjectKey, ObjectState> {
        let mut states = BTreeMap::new();
        for object in head.manifests.network.keys() {
            let state = match self.edit_of(object) {
                _ if !base.manifests.network.contains_key(object) => ObjectState::Missing,
                Some(edit) => edit.state.clone(),
                None => ObjectState::Same,
            };
            states.insert(object.clone(), state);
        }

        let forgotten = forgotten_namespaces(base, head);
        let (objects, removed): (Vec<_>, Vec<_>) = base
            .manifests
            .network
            .iter()
            .filter(|(object, _)| head.manifests.get(object).is_none())
            .filter(|(object, _)| !forgotten.contains(object.key.namespace.as_str()))
            .map(|(object, old)| (object, &old.manifest))
            .unzip();
        let remaining: Vec<_> = head
            .manifests
            .network
            .values()
            .map(|new| &new.manifest)
            .collect();
        for (object, state) in objects
            .into_iter()
            .zip(offline::states_of_removed(&removed, &remaining))
        {
            states.extend(state.map(|state| (object.clone(), state)));
        }
        states
    }
}

/// The namespaces of BASE in which `apply` deletes nothing, because neither the files nor the lock
/// file know the CA of an org there. That happens after a `git revert`.
fn forgotten_namespaces<'a>(base: &'a Side, head: &Side) -> BTreeSet<&'a str> {
    let head = &head.build.generated;
    let old_orgs = &base.build.generated.network.orgs;
    let known_orgs = old_orgs.iter().filter(|org| {
        let dir = folder_key(&org.dir());
        head.stores.new_lock.orgs.contains_key(&dir) || head.stores.old_lock.orgs.contains_key(&dir)
    });

    let mut namespaces: BTreeSet<_> = old_orgs.iter().map(|org| org.namespace.as_str()).collect();
    for org in known_orgs.chain(&head.network.orgs) {
        namespaces.remove(org.namespace.as_str());
    }
    namespaces
}
