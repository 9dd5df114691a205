//! Where backups are kept: files by their path, in a folder, a claim, S3 or Azure.

use super::claim::ClaimStore;
use super::credentials::StoreSecret;
use super::parts::buffer_with_part_capacity;
use super::{Error, store_error};
use fabkube_crypto::BackupKey;
use fabkube_desired::{Desired, NamespacedName};
use fabkube_diagnostics::{advice, command};
use fabkube_fs::UserPath;
use fabkube_kubernetes::Cluster;
use fabkube_network::backup::BackupLocation;
use futures_util::{StreamExt, TryStreamExt, stream};
use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey, AwsCredential, Checksum};
use object_store::azure::{AzureConfigKey, AzureCredential, MicrosoftAzureBuilder, split_sas};
use object_store::local::LocalFileSystem;
use object_store::path::Path;
use object_store::prefix::PrefixStore;
use object_store::{
    ClientOptions, GetResultPayload, ObjectStore, ObjectStoreExt, PutMode, RetryConfig,
    StaticCredentialProvider,
};
use std::collections::BTreeMap;
use std::io::Read;
use std::sync::Arc;
use std::time::Duration;

/// An open store for backups: a folder, a volume claim, an S3 bucket or an Azure container.
pub struct BackupStore {
    backend: StoreBackend,
    /// The store's folder, if it is on this machine.
    local_dir: Option<fabkube_fs::Dir>,
    /// The key that encrypts and authenticates backups, which the caller sets after opening the
    /// store. `None` if the project has none yet.
    pub key: Option<BackupKey>,
}

enum StoreBackend {
    /// A folder, an S3 bucket or an Azure container.
    Objects(Box<dyn ObjectStore>),
    Claim(Box<ClaimStore>),
}

/// The parts of a store's URL: `https://host`, the bucket, and the folder in that bucket.
struct BucketUrl<'a> {
    origin: &'a str,
    bucket: &'a str,
    folder: &'a str,
}

impl<'a> BucketUrl<'a> {
    fn new(url: &'a str) -> Self {
        // The first two slashes are those of `://`.
        let origin_end = url
            .match_indices('/')
            .nth(2)
            .map_or(url.len(), |(index, _)| index);
        let (origin, path) = url.split_at(origin_end);
        let path = path.trim_start_matches('/');
        let (bucket, folder) = path.split_once('/').unwrap_or((path, ""));
        Self {
            origin,
            bucket,
            folder,
        }
    }
}

/// The retry settings for cloud stores. A node may be stopped during a copy, so a broken store must
/// fail soon.
fn retry_config() -> RetryConfig {
    RetryConfig {
        max_retries: 5,
        retry_timeout: Duration::from_secs(60),
        ..RetryConfig::default()
    }
}

fn client_options() -> ClientOptions {
    // Use the same TLS provider as for nodes; see `fabric_client::endpoint::ClientTls`.
    #[allow(deprecated)]
    let _ = rustls::crypto::ring::default_provider().install_default();
    ClientOptions::new()
        .with_allow_http(true)
        .with_timeout(Duration::from_secs(300))
}

fn is_not_implemented(error: &object_store::Error) -> bool {
    error.to_string().contains("501 Not Implemented")
}

impl BackupStore {
    fn new(backend: StoreBackend) -> Self {
        Self {
            backend,
            local_dir: None,
            key: None,
        }
    }

    /// Opens the store that `location` describes, still without its key. Relative folders are below
    /// the current one. `cluster` is only needed for a claim, and for credentials that no
    /// environment variable has.
    pub async fn open(
        location: &BackupLocation,
        desired: &Desired,
        cluster: &Result<Cluster, fabkube_kubernetes::Error>,
    ) -> Result<Self, Error> {
        // The volume claim and the Secret are in the network's first namespace.
        let namespace = desired
            .orgs
            .first()
            .map_or("", |org| &org.msp_secret.namespace);
        match location {
            BackupLocation::Folder { path } => Self::open_folder(&UserPath::without_project(path)),
            BackupLocation::Claim { name } => {
                Self::open_claim(
                    cluster.clone()?,
                    desired,
                    &NamespacedName::new(namespace, name),
                )
                .await
            }
            BackupLocation::S3 {
                url,
                region,
                secret,
            } => {
                let secret = StoreSecret::new(cluster, namespace, secret.as_deref());
                Self::open_s3(&BucketUrl::new(url), region, secret.s3_keys().await?)
            }
            BackupLocation::Azure { url, secret } => {
                let secret = StoreSecret::new(cluster, namespace, secret.as_deref());
                Self::open_azure(&BucketUrl::new(url), secret.azure_token().await?)
            }
        }
    }

    async fn open_claim(
        cluster: Cluster,
        desired: &Desired,
        claim: &NamespacedName,
    ) -> Result<Self, Error> {
        let NamespacedName { namespace, name } = claim;
        // The helper pod that mounts the claim takes its image and settings from a node.
        let node = desired
            .nodes
            .iter()
            .find(|node| node.key.namespace == *namespace)
            .ok_or_else(|| Error::Store(format!("the namespace `{namespace}` has no node")))?;

        // The help disables the Job and the operator, because the nodes would otherwise accept
        // transactions that a restore then loses.
        let help = advice!(
            "a claim can only be read beside the nodes, so start them without their Job: {}",
            command::piped_to_kubectl("render")
                .with_settings("jobs.enabled=false,operator.enabled=false")
        );
        let stateful_set = super::require_stateful_set(&cluster, &node.key, help).await?;
        let claim_store = ClaimStore::open(cluster, stateful_set, name).await?;
        Ok(Self::new(StoreBackend::Claim(claim_store.into())))
    }

    fn open_s3(
        url: &BucketUrl<'_>,
        region: &str,
        keys: Option<AwsCredential>,
    ) -> Result<Self, Error> {
        let mut builder = AmazonS3Builder::from_env()
            .with_config(AmazonS3ConfigKey::S3Endpoint, url.origin)
            .with_bucket_name(url.bucket)
            .with_region(region)
            // Buckets with Object Lock refuse uploads without a checksum.
            .with_checksum_algorithm(Checksum::SHA256)
            .with_retry(retry_config())
            .with_client_options(client_options());
        if let Some(keys) = keys {
            // Unlike single keys, a provider is not combined with `AWS_SESSION_TOKEN`.
            builder = builder.with_credentials(Arc::new(StaticCredentialProvider::new(keys)));
        }
        let store = PrefixStore::new(builder.build().map_err(store_error)?, url.folder);
        Ok(Self::new(StoreBackend::Objects(Box::new(store))))
    }

    fn open_azure(url: &BucketUrl<'_>, token: Option<String>) -> Result<Self, Error> {
        // An Azure host begins with the storage account: `ACCOUNT.blob.core.windows.net`.
        let (_scheme, host) = url.origin.split_once("://").unwrap_or_default();
        let account = host.split(['.', ':']).next().unwrap_or_default();
        let mut builder = MicrosoftAzureBuilder::from_env()
            .with_endpoint(url.origin.to_owned())
            .with_account(account)
            .with_container_name(url.bucket)
            .with_retry(retry_config())
            .with_client_options(client_options());
        if let Some(token) = token.or_else(|| builder.get_config_value(&AzureConfigKey::SasKey))
            && !token.is_empty()
        {
            // Otherwise, the library prefers `AZURE_CLIENT_*`, which may be the login to AKS.
            let token = AzureCredential::SASToken(split_sas(&token).map_err(store_error)?);
            builder = builder.with_credentials(Arc::new(StaticCredentialProvider::new(token)));
        }
        let store = PrefixStore::new(builder.build().map_err(store_error)?, url.folder);
        Ok(Self::new(StoreBackend::Objects(Box::new(store))))
    }

    /// The store in a folder, which it creates if necessary.
    pub(crate) fn open_folder(path: &UserPath) -> Result<Self, Error> {
        let dir = fabkube_fs::Dir::from_user_path(path).map_err(store_error)?;
        dir.check_no_links().map_err(store_error)?;
        dir.create_private().map_err(store_error)?;
        let store = LocalFileSystem::new_with_prefix(path)
            .map_err(store_error)?
            .with_automatic_cleanup(true)
            .with_fsync(true);
        Ok(Self {
            local_dir: Some(dir),
            ..Self::new(StoreBackend::Objects(Box::new(store)))
        })
    }

    /// A store without backups, to read from instead of a folder that does not exist.
    pub fn empty() -> Self {
        Self::new(StoreBackend::Objects(Box::new(
            object_store::memory::InMemory::new(),
        )))
    }

    /// Closes the store. For a volume claim, this deletes the helper pod that mounts it.
    pub async fn close(self) {
        if let StoreBackend::Claim(claim) = self.backend {
            claim.close().await;
        }
    }

    /// Writes or replaces a file, completely or not at all. An index is never replaced: this fails
    /// if another one exists, except in an object store without conditional writes.
    pub(super) async fn put(&self, path: &str, bytes: Vec<u8>) -> Result<(), Error> {
        let path = &Path::parse(path).map_err(store_error)?;
        let store = match &self.backend {
            StoreBackend::Objects(store) => store,
            StoreBackend::Claim(claim) => return claim.put(path.as_ref(), &bytes).await,
        };

        let payload = object_store::PutPayload::from(bytes);
        if path.filename() == Some(super::INDEX_FILE) {
            // Never replace an index, if the store supports conditional writes.
            match store
                .put_opts(path, payload.clone(), PutMode::Create.into())
                .await
            {
                // Fall back to an unconditional write.
                Err(error) if is_not_implemented(&error) => {}
                Ok(_) => return Ok(()),
                // If an answer was lost, the library's next attempt has met our own index.
                Err(error) => {
                    let written: Vec<u8> = payload.iter().flatten().copied().collect();
                    return match self.get(path.as_ref(), written.len()).await {
                        Ok(Some(stored)) if stored == written => Ok(()),
                        _ => Err(store_error(error)),
                    };
                }
            }
        }
        store
            .put(path, payload)
            .await
            .map(drop)
            .map_err(store_error)
    }

    /// Reads a file of the store; `None` if it does not exist. A file with more than `max_bytes`
    /// bytes is not fabkube's, and is returned incomplete, so that it counts as damaged.
    pub(super) async fn get(&self, path: &str, max_bytes: usize) -> Result<Option<Vec<u8>>, Error> {
        let Ok(path) = Path::parse(path) else {
            return Ok(None);
        };
        let result = match &self.backend {
            StoreBackend::Objects(store) => store.get(&path).await,
            StoreBackend::Claim(claim) => return claim.get(path.as_ref(), max_bytes).await,
        };
        let payload = match result {
            Err(object_store::Error::NotFound { .. }) => return Ok(None),
            // Return an oversized file as empty, which callers treat as damaged.
            Ok(file) if file.meta.size > max_bytes as u64 => return Ok(Some(Vec::new())),
            result => result.map_err(store_error)?.payload,
        };

        let mut bytes = buffer_with_part_capacity();
        match payload {
            // Read directly: streaming a file uses a thread pool, whose heaps waste memory.
            GetResultPayload::File(mut file, _) => {
                file.read_to_end(&mut bytes).map_err(store_error)?;
            }
            GetResultPayload::Stream(mut chunks) => {
                while let Some(chunk) = chunks.try_next().await.map_err(store_error)? {
                    bytes.extend_from_slice(&chunk);
                }
            }
        }
        Ok(Some(bytes))
    }

    /// The names of the store's top-level folders.
    pub(super) async fn list_folders(&self) -> Result<Vec<String>, Error> {
        match &self.backend {
            StoreBackend::Objects(store) => {
                let listing = store.list_with_delimiter(None).await.map_err(store_error)?;
                Ok(listing
                    .common_prefixes
                    .iter()
                    .filter_map(Path::filename)
                    .map(str::to_owned)
                    .collect())
            }
            StoreBackend::Claim(claim) => claim.folders().await,
        }
    }

    /// The size in bytes of each file below a folder, by path. The folder need not exist.
    pub(super) async fn list_files(&self, folder: &str) -> Result<BTreeMap<String, u64>, Error> {
        let folder = &Path::parse(folder).map_err(store_error)?;
        match &self.backend {
            StoreBackend::Objects(store) => store
                .list(Some(folder))
                .map_ok(|file| (String::from(file.location), file.size))
                .try_collect()
                .await
                .map_err(store_error),
            StoreBackend::Claim(claim) => claim.files(folder.as_ref()).await,
        }
    }

    /// Deletes files, which need not exist.
    pub(super) async fn delete_files(&self, paths: &[String]) -> Result<(), Error> {
        let store = match &self.backend {
            StoreBackend::Objects(store) => store,
            StoreBackend::Claim(claim) => return claim.delete(paths).await,
        };

        let parsed_paths: Vec<_> = paths
            .iter()
            .map(|path| Path::parse(path).map_err(object_store::Error::from))
            .collect();
        let mut results = store.delete_stream(stream::iter(parsed_paths).boxed());
        while let Some(result) = results.next().await {
            match result {
                Ok(_) | Err(object_store::Error::NotFound { .. }) => {}
                Err(error) => return Err(store_error(error)),
            }
        }
        Ok(())
    }

    /// Deletes a top-level folder with its content.
    pub(super) async fn delete_folder(&self, name: &str) -> Result<(), Error> {
        if let StoreBackend::Claim(claim) = &self.backend {
            return claim.delete(&[name.to_owned()]).await;
        }
        self.delete_temporary_files(name).await?;
        let paths: Vec<_> = self.list_files(name).await?.into_keys().collect();
        self.delete_files(&paths).await
    }

    /// Deletes the temporary files that killed runs have left in a top-level folder. Their names
    /// contain `#`. S3 and Azure have none.
    pub(super) async fn delete_temporary_files(&self, folder: &str) -> Result<(), Error> {
        // Both backends write to `NAME#NUMBER` first, and rename the file when it is complete.
        let is_temporary = |path: &str| path.contains('#');
        if let StoreBackend::Claim(claim_store) = &self.backend {
            let mut paths: Vec<_> = claim_store.files(folder).await?.into_keys().collect();
            paths.retain(|path| is_temporary(path));
            return claim_store.delete(&paths).await;
        }

        // object_store hides its temporary files, so delete them through the file system.
        if let Some(local_dir) = &self.local_dir {
            let folder = std::path::Path::new(folder);
            for name in local_dir.list(folder).map_err(store_error)? {
                if is_temporary(&name) {
                    local_dir.remove(&folder.join(name)).map_err(store_error)?;
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;

    #[tokio::test]
    async fn uploads_to_s3_carry_a_checksum() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/bucket", listener.local_addr().unwrap());
        let server = std::thread::spawn(move || {
            let (mut connection, _) = listener.accept().unwrap();
            let headers: String = BufReader::new(&connection)
                .lines()
                .map(Result::unwrap)
                .take_while(|line| !line.is_empty())
                .collect();
            connection
                .write_all(b"HTTP/1.0 200 OK\r\nETag: 1\r\n\r\n")
                .unwrap();
            headers
        });

        let keys = AwsCredential {
            key_id: "a".to_owned(),
            secret_key: "a".to_owned(),
            token: None,
        };
        let store = BackupStore::open_s3(&BucketUrl::new(&url), "region", Some(keys)).unwrap();
        store.put("file", Vec::new()).await.unwrap();
        assert!(server.join().unwrap().contains("x-amz-checksum-sha256:"));
    }

    #[tokio::test]
    async fn only_the_same_index_can_be_stored_twice() {
        let store = BackupStore::empty();
        let path = format!("friday/{}", super::super::INDEX_FILE);
        store.put(&path, b"ours".to_vec()).await.unwrap();
        store.put(&path, b"ours".to_vec()).await.unwrap();
        assert!(store.put(&path, b"else".to_vec()).await.is_err());
    }
}
