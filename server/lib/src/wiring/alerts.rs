//! Connects the list of alerts to the features that raise them.

use std::sync::Arc;

use coffer_access::Access;
use coffer_alerts::{AlertService, Services};
use coffer_control_plane::Provision;
use coffer_environment::config::Settings;
use coffer_environment::failure::Failure;
use coffer_environment::host::credentials::Exposure;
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
    ) -> Result<Arc<AlertService>, Failure> {
        let (provision, access) = (settings.provision.clone(), Arc::clone(&self.access));
        let root_key = (Exposure::of(settings) == Exposure::OnlyCopy).then(root_key_alert);
        let configuration = Box::new(move || {
            provisioning_alert(&provision, &access).into_iter().chain(root_key.clone()).collect()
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

fn provisioning_alert(provision: &Provision, access: &Access) -> Option<Alert> {
    let details = [provision.problems.clone(), provision.mismatches(access)].concat();
    let message = "declared grants or secrets are not in effect";
    (!details.is_empty())
        .then(|| Alert::new(AlertKind::Provisioning, message.into()).with_details(details))
}

fn root_key_alert() -> Alert {
    let message = "the drives have the root key in plaintext, in the file `credentials` or in \
                   root_key_file: put it into a root_key_file off the drives, and restart";
    Alert::new(AlertKind::KeyService, message.into()).about("root-key".to_owned())
}
