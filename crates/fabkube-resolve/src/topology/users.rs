//! The users of an org: those of cryptogen, and the named ones of values.yaml.

use super::orgs::{OrgExpander, check_file_name, report_ignored};
use crate::pod::settings::parse_choice;
use fabkube_diagnostics::{Code, Place};
use fabkube_network::{KeyAlgorithm, NamedUser, NodeOus, OrgKind, User, names};
use fabkube_project::choices::UserRole;
use fabkube_project::is_non_empty;
use fabkube_project::values::UserSettings;
use fabkube_yaml::Spanned;

impl OrgExpander<'_> {
    /// The org's users: `User1` to `UserN` of a peer org, the named users of values.yaml, and
    /// `Admin` last. Reports invalid and duplicate names.
    pub(super) fn users(&self, node_ou_mode: NodeOus) -> Vec<User> {
        let users_spec = &self.spec.users;
        let domain = &self.spec.domain.value;
        let new_user = |name: &str, key_algorithm| User {
            common_name: format!("{name}@{domain}"),
            is_default_admin: false,
            // `workloads::orgs` sets this, because it depends on the org's nodes.
            needs_tls: false,
            key_algorithm,
            settings: None,
        };

        // In cryptogen, an ordering org has only an Admin, and an Admin always has an ECDSA key.
        let user_key_algorithm = match self.kind {
            OrgKind::Peer => self.read_key_algorithm(&users_spec.public_key_algorithm),
            OrgKind::Orderer => KeyAlgorithm::Ecdsa,
        };
        let mut users = Vec::new();
        if self.kind == OrgKind::Peer {
            let count = users_spec.count.value;
            users.extend((1..=count).map(|i| new_user(&format!("User{i}"), user_key_algorithm)));
        } else if users_spec.count.value > 0 {
            let help = "remove it: cryptogen generates only an Admin for an ordering org";
            report_ignored(
                self.cx,
                "`Users` of an ordering org",
                help,
                &users_spec.count.place,
            );
        }
        let admin = User {
            is_default_admin: true,
            ..new_user("Admin", KeyAlgorithm::Ecdsa)
        };

        let org_settings = self.cx.inputs.values.settings.orgs.get(domain);
        let named_users = org_settings.into_iter().flat_map(|org| org.users.iter());
        for (name, settings) in named_users {
            // Keep a user with an invalid name, so that its other settings are checked too.
            let _ = check_file_name(self.cx, name, "user name", &name.place);
            let user = User {
                settings: Some(self.named_user(name, settings, node_ou_mode)),
                ..new_user(name, user_key_algorithm)
            };
            // These settings may be for a user that `Count` has created.
            if let Some(counted_user) = users
                .iter_mut()
                .find(|other| other.common_name == user.common_name)
            {
                *counted_user = user;
                continue;
            }
            self.check_unique_user(&user, users.iter().chain([&admin]), &name.place);
            users.push(user);
        }
        users.push(admin);
        users
    }

    fn check_unique_user<'u>(
        &self,
        user: &User,
        mut existing_users: impl Iterator<Item = &'u User>,
        place: &Place,
    ) {
        // Names become directory names, so ignore case, as some file systems do.
        let duplicate = existing_users
            .find(|existing| existing.common_name.eq_ignore_ascii_case(&user.common_name));
        if let Some(existing_user) = duplicate {
            let message = format!("the user `{}` already exists", existing_user.common_name);
            let help = if existing_user.is_default_admin {
                "choose another name".to_owned()
            } else {
                format!(
                    "write `{}` to configure that user, or choose another name",
                    existing_user.short_name()
                )
            };
            self.cx.report_at(Code::DuplicateNode, place, message, help);
        }
    }

    fn named_user(
        &self,
        name: &Spanned<String>,
        settings: &UserSettings,
        node_ou_mode: NodeOus,
    ) -> NamedUser {
        let role = if settings.role.is_set() {
            parse_choice(self.cx, &settings.role, "role")
        } else {
            None
        };
        if role == Some(UserRole::Admin) && node_ou_mode.uses_admincerts() {
            let message = format!(
                "`{name}` cannot be an administrator, because its organization has no NodeOUs"
            );
            let help = "set `EnableNodeOUs: true` in crypto-config.yaml (`fabkube explain keys`), \
                        or remove `role`";
            self.cx
                .report_at(Code::RefusedIdentity, &settings.role.place, message, help);
        }

        let namespace = &settings.secret_namespace;
        if is_non_empty(namespace) {
            self.check_secret_names(name, namespace);
        }

        NamedUser {
            role: role.unwrap_or(UserRole::Client),
            attributes: settings
                .attributes
                .iter()
                .map(|(key, value)| (key.value.clone(), value.value.clone()))
                .collect(),
            secret_namespace: is_non_empty(namespace).then(|| namespace.value.clone()),
            place: name.place.clone(),
        }
    }

    /// Checks that a user's name and namespace are valid for its Secret.
    fn check_secret_names(&self, user_name: &str, namespace: &Spanned<String>) {
        let check_label = |label: &str| names::check_dns_1035_label(label, names::MAX_LABEL_LENGTH);
        let result = check_label(namespace).and_then(|()| check_label(&user_name.to_lowercase()));
        if let Err(reason) = result {
            let message =
                format!("the user `{user_name}` cannot have a Secret in `{namespace}`: {reason}");
            let help =
                "use only letters, digits and `-` in the names of the user and the namespace";
            self.cx
                .report_at(Code::InvalidKubernetesName, &namespace.place, message, help);
        }
    }
}
