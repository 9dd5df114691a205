//! Lets renewed certificates start while an expired CA was valid, because channels that still have
//! this CA accept no others, and so could never get the renewed one.

use super::authority::ca_has_name;
use super::{Renewal, RenewalTask};
use crate::store::expired_ca::{last_expired_ca, start_under_expired_ca};
use crate::x509::certificate::Certificate;
use crate::x509::lifetime::{Lifetime, min_time_left};
use crate::x509::profile::CertProfile;
use fabkube_diagnostics::Stop;
use time::OffsetDateTime;

impl Renewal<'_> {
    /// Moves the start of `profile` back if channels may still have an expired certificate of `ca`.
    /// Its lifetime counts from now nevertheless.
    pub(super) fn backdate_if_needed(
        &self,
        task: &RenewalTask<'_>,
        ca: &Certificate,
        profile: &mut CertProfile,
    ) -> Result<(), Stop> {
        if let Some(not_after) = self.end_of_ca_in_channels(task, ca)? {
            let start = start_under_expired_ca(Lifetime {
                not_after,
                ..ca.lifetime()
            });
            let age = self.now - start;
            profile.start = Some(start);
            profile.lifetime = age + profile.lifetime.max(min_time_left(age));
        }
        Ok(())
    }

    /// When the CA's certificate in the channels has ended, unless they seem to have a valid one.
    fn end_of_ca_in_channels(
        &self,
        task: &RenewalTask<'_>,
        ca: &Certificate,
    ) -> Result<Option<OffsetDateTime>, Stop> {
        let RenewalTask {
            org,
            stored_org,
            usage,
            old_cert,
            ..
        } = *task;
        let has_expired = old_cert.not_after <= self.now;
        // The project keeps no earlier certificate of an intermediate CA, whose issuer renews it.
        if has_expired && ca.subject != ca.issuer {
            return Ok(Some(old_cert.not_after));
        }
        let Some(expired_ca) =
            last_expired_ca(self.request.store, org, stored_org, usage, self.now)?
        else {
            return Ok(None);
        };

        // Certificates that are still in use show that a CA was renewed in time.
        let was_left_under_old_ca = has_expired && old_cert.not_before < expired_ca.not_after;
        let is_ca_expired = stored_org
            .ca_pair(usage)
            .certificate()
            .is_some_and(|stored_ca| stored_ca.not_after <= self.now);
        // `apply` advises this for certificates that have started too late.
        let is_named_with_ca = !task.is_only_ending
            && (self.selection.ca_names.iter())
                .any(|name| ca_has_name(name, org, stored_org, usage));
        Ok((was_left_under_old_ca || is_ca_expired || is_named_with_ca)
            .then_some(expired_ca.not_after))
    }
}
