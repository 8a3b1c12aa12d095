//! Connects the list of alerts to the features that raise them.

use std::sync::Arc;

use coffer_access::Access;
use coffer_alerts::{AlertService, Services};
use coffer_control_plane::{ChangeQueue, Provision};
use coffer_environment::config::Settings;
use coffer_environment::failure::Failure;
use coffer_environment::host::credentials::Exposure;
use coffer_environment::host::drive_files;
use coffer_environment::host::store_key_file::ExposedKeys;
use coffer_mgmt_api::{Alert, AlertKind};
use coffer_runtime::system_world;
use coffer_transfer::TargetHealth;

use super::{OpenStore, mailer};

impl OpenStore {
    /// The alerts of this store, whose messages link to the console at this URL.
    pub(crate) fn alerts(
        &self,
        settings: &Settings,
        console: &str,
        exposed_keys: Option<ExposedKeys>,
    ) -> Result<Arc<AlertService>, Failure> {
        let (provision, access) = (settings.provision.clone(), Arc::clone(&self.access));
        let changes = self.changes.clone();
        let is_only_copy = Exposure::of(settings) == Exposure::OnlyCopy;
        let configuration = Box::new(move || {
            // A root key is also generated if a restore has retired the configured one.
            let is_written = exposed_keys.as_ref().is_some_and(ExposedKeys::has_root_key);
            let root_key = (is_only_copy || is_written).then(root_key_alert);
            let store_key = exposed_keys.as_ref().and_then(store_key_alert);
            let provisioning = provisioning_alert(&provision, &access, &changes);
            [provisioning, root_key, store_key].into_iter().flatten().collect()
        });
        Ok(Arc::new(AlertService::new(Services {
            engine: self.engine.clone(),
            access: Arc::clone(&self.access),
            iam: self.iam.clone(),
            sites: self.sites.clone(),
            deliveries: self.deliveries.clone(),
            targets: TargetHealth::new(&self.imports, &self.deliveries),
            reports: self.gateway.logs.reports.clone(),
            registries: self.gateway.registries.clone(),
            configuration,
            mailer: settings.mail.as_ref().map(mailer).transpose()?,
            console: console.to_owned(),
            world: system_world(),
        })))
    }
}

fn provisioning_alert(
    provision: &Provision,
    access: &Access,
    changes: &ChangeQueue,
) -> Option<Alert> {
    let (mismatches, superseded) = (provision.mismatches(access), provision.superseded(changes));
    let details = [provision.problems.clone(), mismatches, superseded].concat();
    let message = "declared grants or secrets are not in effect";
    (!details.is_empty())
        .then(|| Alert::new(AlertKind::Provisioning, message.into()).with_details(details))
}

fn root_key_alert() -> Alert {
    let message = "the drives have the root key in plaintext, in the file `credentials` or in \
                   root_key_file: put it into a root_key_file off the drives, and restart";
    exposure_alert("root-key", message.into())
}

fn store_key_alert(keys: &ExposedKeys) -> Option<Alert> {
    let files = Some(keys.files()).filter(|files| !files.is_empty())?;
    let message = format!(
        "the drives have a store key in plaintext, in {}: copy each key to a safe place, make sure \
         that no setting is read from these files, and delete them",
        drive_files::names(&files)
    );
    Some(exposure_alert("store-key", message))
}

/// A secret stays on the drives, because it may be the last copy.
fn exposure_alert(subject: &str, message: String) -> Alert {
    let advice = "see \"Root key and store key\" in docs/operations/settings.md".to_owned();
    Alert { advice, ..Alert::new(AlertKind::KeyService, message) }.about(subject.to_owned())
}
