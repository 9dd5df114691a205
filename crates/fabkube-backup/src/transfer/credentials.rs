//! Finds the credentials of a store in S3 or Azure: in variables, or else in its Secret.

use super::Error;
use fabkube_desired::NamespacedName;
use fabkube_diagnostics::{Code, Problem, advice, command};
use fabkube_kubernetes::Cluster;
use object_store::aws::AwsCredential;
use std::collections::BTreeMap;
use std::env;

// Amazon's own variables would also change who logs in to EKS.
const S3_KEY_ID: &str = "FABKUBE_S3_ACCESS_KEY_ID";
const S3_SECRET_KEY: &str = "FABKUBE_S3_SECRET_ACCESS_KEY";
const S3_SESSION_TOKEN: &str = "FABKUBE_S3_SESSION_TOKEN";

const AZURE_TOKEN: &str = "AZURE_STORAGE_SAS_KEY";

/// The value of a variable. An empty one counts as unset, because CI exports missing secrets so.
fn variable(name: &str) -> Option<String> {
    let value = env::var(name).ok()?.trim().to_owned();
    (!value.is_empty()).then_some(value)
}

/// The Secret that the settings of a store may name.
pub(super) struct StoreSecret<'a> {
    cluster: &'a Result<Cluster, fabkube_kubernetes::Error>,
    key: Option<NamespacedName>,
}

impl<'a> StoreSecret<'a> {
    pub(super) fn new(
        cluster: &'a Result<Cluster, fabkube_kubernetes::Error>,
        namespace: &str,
        name: Option<&str>,
    ) -> Self {
        let key = name.map(|name| NamespacedName::new(namespace, name));
        Self { cluster, key }
    }

    /// The keys in fabkube's variables, or else in the Secret. `None` leaves the choice to the
    /// library, which reads Amazon's variables, and then asks for a cloud identity.
    pub(super) async fn s3_keys(&self) -> Result<Option<AwsCredential>, Error> {
        match (variable(S3_KEY_ID), variable(S3_SECRET_KEY)) {
            (Some(key_id), Some(secret_key)) => {
                return Ok(Some(AwsCredential {
                    key_id,
                    secret_key,
                    token: variable(S3_SESSION_TOKEN),
                }));
            }
            (None, None) => {}
            _ => {
                let message = format!("only one of `{S3_KEY_ID}` and `{S3_SECRET_KEY}` is set");
                let problem = Problem::new(Code::UnusableBackup, message);
                return Err(problem.help("export both, or neither").into());
            }
        }
        if variable("AWS_ACCESS_KEY_ID").is_some() {
            return Ok(None);
        }

        let literals = "--from-literal accessKeyId=ID --from-literal secretAccessKey=KEY";
        let Some(values) = self.read(S3_KEY_ID, literals).await? else {
            return Ok(None);
        };
        Ok(Some(AwsCredential {
            key_id: value(&values, "accessKeyId")?,
            secret_key: value(&values, "secretAccessKey")?,
            token: None,
        }))
    }

    /// The shared access signature in the variable, or else in the Secret.
    pub(super) async fn azure_token(&self) -> Result<Option<String>, Error> {
        if let Some(token) = variable(AZURE_TOKEN) {
            return Ok(Some(token));
        }
        let values = self.read(AZURE_TOKEN, "--from-literal sas='TOKEN'").await?;
        values.map(|values| value(&values, "sas")).transpose()
    }

    /// The Secret's values; `None` if the settings name no Secret. Errors suggest `env_variable`,
    /// and `literals` as the options with which kubectl creates the Secret.
    async fn read(
        &self,
        env_variable: &str,
        literals: &str,
    ) -> Result<Option<BTreeMap<String, Vec<u8>>>, Error> {
        let Some(key) = &self.key else {
            return Ok(None);
        };
        let NamespacedName { namespace, name } = key;

        let read_secret = async { self.cluster.clone()?.read_secret(key).await };
        match read_secret.await {
            Ok(values) => Ok(Some(values)),
            Err(fabkube_kubernetes::Error::NotFound(_)) => {
                let message = format!("the store's Secret `{namespace}/{name}` was not found");
                let create = format!("create secret generic {name} {literals}");
                let help = advice!(
                    "create it with {}; outside the CronJob, you can instead export the \
                     credentials, such as `{env_variable}`",
                    command::kubectl_in(namespace, &create)
                );
                Err(Problem::new(Code::UnusableBackup, message)
                    .help(help)
                    .into())
            }
            Err(error) => Err(Error::Store(format!(
                "cannot read the Secret `{namespace}/{name}`, and `{env_variable}` is not set: \
                 {error}"
            ))),
        }
    }
}

fn value(values: &BTreeMap<String, Vec<u8>>, key: &str) -> Result<String, Error> {
    match values.get(key) {
        Some(value) => match fabkube_fs::text::decode(key.as_ref(), value) {
            Ok(text) => Ok(text.trim().to_owned()),
            Err(_) => Err(Error::Store(format!(
                "`{key}` in its Secret is not valid UTF-8"
            ))),
        },
        None => Err(Error::Store(format!("its Secret has no key `{key}`"))),
    }
}
