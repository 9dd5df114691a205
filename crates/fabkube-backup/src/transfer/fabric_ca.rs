//! Repeats the project's revocations in the restored database of a Fabric CA. The server reads no
//! revocation lists, so a revoked user could otherwise enroll again.

use super::{Error, VolumeRun, helper_script};
use crate::plan::{BackupIndex, Entry, SavedVolume};
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::words::list_all;
use rusqlite::{Connection, MAIN_DB, OptionalExtension as _};
use std::collections::{BTreeMap, BTreeSet};

/// A script that replaces the content of the file `$1` with `$2` bytes of its input.
const WRITE_SCRIPT: &str =
    r#"cd /volume; head -c "$2" >"$1"; [ "$(stat -c %s "$1")" = "$2" ] && sync"#;

/// What follows the holder's name in the name of a list that `crypto revoke` has written.
const REVOKED_MARK: &str = "-revoked-";

/// What the project has revoked of the certificates that one Fabric CA can have issued.
pub(crate) struct CaRevocations {
    /// The serial numbers in hex, by the file name of their list in the MSP of the CA's org.
    pub lists: BTreeMap<String, BTreeSet<String>>,
    /// The CA's first user. It is never revoked, because the CA needs it to register users.
    pub registrar: String,
}

/// The database of a Fabric CA with the project's revocations.
struct Revoked {
    database: Vec<u8>,
    /// The users who were not revoked in the saved database.
    users: BTreeSet<String>,
    /// The users who have lost their password, because they could hold a revoked certificate.
    locked_users: BTreeSet<String>,
}

impl VolumeRun<'_> {
    /// Revokes the holders of revoked certificates in the restored `volume` of a stopped Fabric CA,
    /// which the helper `pod` has.
    pub(super) async fn repeat_revocations(
        &self,
        pod: &NamespacedName,
        index: &BackupIndex,
        volume: &SavedVolume,
        revocations: &CaRevocations,
    ) -> Result<(), Error> {
        if revocations.lists.is_empty() {
            return Ok(());
        }
        let list_parts = &volume.content.file_list_parts;
        let entries = self.store.read_file_list(index, list_parts).await?;
        for entry in entries.iter().filter(|entry| is_database(entry)) {
            let mut database = Vec::new();
            for id in entry.parts() {
                database.extend(self.store.read_intact_part(index, *id).await?);
            }
            let Revoked {
                database,
                users,
                locked_users,
            } = match revocations.apply_to(&database) {
                Ok(result) => result,
                // The server cannot read its users either, and the nodes must still be restored.
                Err(error) => {
                    let ca = &volume.owner;
                    self.progress.note(&format!(
                        "warning: the saved database of `{ca}` is damaged: {error}"
                    ));
                    continue;
                }
            };

            let path = String::from_utf8_lossy(&entry.path);
            let arguments = [&*path, &database.len().to_string()];
            let script = helper_script(pod, WRITE_SCRIPT, &arguments);
            let mut stdin = self.live.cluster.exec_writer(script).await?;
            // If this fails, `finish` says why.
            stdin.write(&database).await;
            stdin.finish().await?;
            let names =
                |users: &BTreeSet<String>| list_all(users.iter().map(|user| format!("`{user}`")));
            if !users.is_empty() {
                let names = names(&users);
                self.progress
                    .note(&format!("revoked {names} again in the restored Fabric CA"));
            }
            if !locked_users.is_empty() {
                self.progress.note(&format!(
                    "warning: a revoked certificate is newer than the backup, and could belong to \
                     {}, so their passwords no longer work; set a new one for each user whom you \
                     trust, with `fabric-ca-client identity modify NAME --secret PASSWORD`",
                    names(&locked_users)
                ));
            }
        }
        Ok(())
    }
}

/// Whether a file is a database of the signing CA, which gets a new one with each new key.
fn is_database(entry: &Entry) -> bool {
    entry.path.starts_with(b"./ca/fabric-ca-server") && entry.path.ends_with(b".db")
}

impl CaRevocations {
    /// Revokes the holders in a saved database. The tables are those of fabric-ca's
    /// `lib/server/db/sqlite/sqlite.go`, and the changes those of its `revokeHandler`.
    fn apply_to(&self, database: &[u8]) -> rusqlite::Result<Revoked> {
        const REVOKE_CERTIFICATES: &str = "UPDATE certificates \
            SET status = 'revoked', revoked_at = CURRENT_TIMESTAMP, reason = 0 \
            WHERE status != 'revoked' AND (id = ?1 OR serial_number = ?2)";

        let mut connection = Connection::open_in_memory()?;
        let is_read_only = false;
        connection.deserialize_read_exact(MAIN_DB, database, database.len(), is_read_only)?;

        let mut revoked_users = BTreeSet::new();
        // For each certificate that the database lacks, whether a list's name says who holds it.
        let mut has_holder = BTreeMap::new();
        for (file_name, serials) in &self.lists {
            for serial in serials {
                let serial = serial.trim_start_matches('0');
                let known_certificate: Option<(String, bool)> = connection
                    .query_row(
                        "SELECT id, status = 'revoked' FROM certificates WHERE serial_number = ?1",
                        [serial],
                        |row| Ok((row.get(0)?, row.get(1)?)),
                    )
                    .optional()?;
                let holder = match &known_certificate {
                    // The CA knew of this revocation, which may have spared the holder on purpose.
                    Some((_, true)) => continue,
                    Some((holder, false)) => holder,
                    // The certificate is newer than the backup, and the list has only its number.
                    None => {
                        let holder = holder_in_file_name(file_name);
                        let is_named = file_name.contains(REVOKED_MARK)
                            || connection
                                .prepare("SELECT 1 FROM users WHERE id = ?1")?
                                .exists([holder])?;
                        *has_holder.entry(serial).or_default() |= is_named;
                        holder
                    }
                };

                let holder = (holder != self.registrar).then_some(holder);
                connection.execute(REVOKE_CERTIFICATES, (holder, serial))?;
                let revoke_user = "UPDATE users SET state = -1 WHERE id = ?1 AND state != -1";
                if connection.execute(revoke_user, [holder])? > 0 {
                    revoked_users.extend(holder.map(str::to_owned));
                }
            }
        }

        // Revoking a user revokes all their certificates, so only a user without one can be missed.
        let mut locked_users = BTreeSet::new();
        if has_holder.values().any(|is_named: &bool| !is_named) {
            locked_users = connection
                .prepare("UPDATE users SET token = x'' WHERE state = 0 AND id != ?1 RETURNING id")?
                .query_map([&self.registrar], |row| row.get(0))?
                .collect::<Result<_, _>>()?;
        }
        Ok(Revoked {
            database: connection.serialize(MAIN_DB)?.to_vec(),
            users: revoked_users,
            locked_users,
        })
    }
}

/// The user after whom a list is named: `NAME.pem` as in the guide, or `NAME-revoked-DATE.pem` from
/// `crypto revoke`.
fn holder_in_file_name(file_name: &str) -> &str {
    let stem = file_name.trim_end_matches(".pem");
    stem.rsplit_once(REVOKED_MARK)
        .map_or(stem, |(name, _)| name)
}

#[cfg(test)]
mod tests {
    use super::*;

    const DATABASE: &str = "
        CREATE TABLE users (id VARCHAR(255), state INTEGER, token bytea);
        CREATE TABLE certificates (id VARCHAR(255), serial_number blob, status blob, reason int, revoked_at timestamp);
        INSERT INTO users (id, state) VALUES ('new', 0), ('admin', 1), ('thief', 2), ('spared', 2), ('late', 0), ('other', 1);
        INSERT INTO certificates (id, serial_number, status) VALUES
            ('admin', 'a1', 'good'), ('admin', 'a2', 'good'), ('thief', 'b1', 'good'), ('thief', 'b2', 'good'),
            ('spared', 'c1', 'revoked'), ('spared', 'c2', 'good'), ('other', 'd1', 'good');";

    #[test]
    fn holders_of_forgotten_revocations_are_revoked() {
        let mut connection = Connection::open_in_memory().unwrap();
        connection.execute_batch(DATABASE).unwrap();
        let list = |name: &str, serials: &str| {
            (
                name.to_owned(),
                serials.split(' ').map(str::to_owned).collect(),
            )
        };
        let revocations = CaRevocations {
            lists: [
                list("spared.pem", "a1 00b1 c1"),
                list("late-revoked-2026-12-30.pem", "e1"),
            ]
            .into(),
            registrar: "admin".to_owned(),
        };
        let Revoked {
            database,
            users,
            locked_users,
        } = revocations
            .apply_to(&connection.serialize(MAIN_DB).unwrap())
            .unwrap();
        assert_eq!(users, ["late".to_owned(), "thief".to_owned()].into());
        assert!(locked_users.is_empty());

        connection
            .deserialize_read_exact(MAIN_DB, &database[..], database.len(), true)
            .unwrap();
        let text = |query| {
            connection
                .query_row(query, [], |row| row.get::<_, String>(0))
                .unwrap()
        };
        assert_eq!(
            text("SELECT group_concat(id) FROM users WHERE state = -1"),
            "thief,late"
        );
        assert_eq!(
            text("SELECT group_concat(serial_number) FROM certificates WHERE status = 'good'"),
            "a2,c2,d1"
        );
    }

    #[test]
    fn users_who_could_hold_an_unknown_certificate_lose_their_password() {
        let mut connection = Connection::open_in_memory().unwrap();
        connection.execute_batch(DATABASE).unwrap();
        let revocations = CaRevocations {
            lists: [("crl.pem".to_owned(), ["e1".to_owned()].into())].into(),
            registrar: "admin".to_owned(),
        };
        let revoked = revocations
            .apply_to(&connection.serialize(MAIN_DB).unwrap())
            .unwrap();
        assert_eq!(
            revoked.locked_users,
            ["late", "new"].map(String::from).into()
        );
    }
}
