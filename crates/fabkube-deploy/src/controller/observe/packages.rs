//! Asks a peer which chaincode packages it has, and whether it can run them.

use fabkube_desired::{Desired, DesiredChaincode, DesiredChannel};
use fabkube_reconcile::observed::{PackageUse, Packages, QueryResult, Runnable};
use fabric_client::Error;
use fabric_client::peer::PeerClient;

/// The packages that are installed on `peer`, each with the chaincodes that use it.
pub(super) async fn installed_packages(
    peer: &PeerClient,
    desired: &Desired,
) -> QueryResult<Packages> {
    if !desired.version.features().has_v2_lifecycle {
        let legacy_packages = peer.installed_legacy_packages().await?;
        return Ok(legacy_packages
            .into_iter()
            .map(|package| {
                let package_id = format!("{}:{}", package.name, package.version);
                let no_uses = Vec::new();
                (package_id, no_uses)
            })
            .collect());
    }

    let mut packages = Packages::new();
    for package in peer.installed_packages().await? {
        let uses = packages.entry(package.package_id).or_default();
        for (channel, references) in package.references {
            for chaincode in references.chaincodes {
                uses.push(PackageUse {
                    channel: channel.clone(),
                    chaincode: chaincode.name,
                    version: chaincode.version,
                });
            }
        }
    }
    Ok(packages)
}

/// Whether a peer of `msp_id` has the package of a chaincode, and discovery finds enough endorsers
/// for it.
pub(super) async fn query_runnable(
    peer: &PeerClient,
    packages: &QueryResult<Packages>,
    channel: &DesiredChannel,
    chaincode: &DesiredChaincode,
    msp_id: &str,
) -> QueryResult<Runnable> {
    let packages = packages.as_ref().map_err(Error::clone)?;
    let name = &chaincode.name;
    let version = &chaincode.definition.version;
    let has_v2_package = packages.values().flatten().any(|usage| {
        usage.channel == channel.name && usage.chaincode == *name && usage.version == *version
    });
    let has_legacy_package = packages.contains_key(&format!("{name}:{version}"));
    if !has_v2_package && !has_legacy_package {
        return Ok(Runnable::NoPackage);
    }

    // Discovery answers only those who may write, and the others need no endorsers.
    if !channel.may_write(msp_id) {
        return Ok(Runnable::Yes);
    }
    match peer.endorsers(&channel.name, &chaincode.name).await {
        // If discovery is disabled, assume that there are enough endorsers.
        Ok(_) | Err(Error::Unsupported(_)) => Ok(Runnable::Yes),
        Err(Error::NoEndorsers(_)) => Ok(Runnable::NoEndorsers),
        Err(error) => Err(error),
    }
}
