//! Mounts the endpoints for encryption keys.

use coffer_mgmt_api as api;

use super::Routes;

pub(super) fn mount(routes: &mut Routes) {
    routes.mount::<api::ListKmsKeys>();
    routes.mount::<api::GetKmsKeyUsage>();
    routes.mount::<api::CreateKmsKey>();
    routes.mount::<api::RotateKmsKey>();
    routes.mount::<api::DisableKmsKey>();
    routes.mount::<api::EnableKmsKey>();
    routes.mount::<api::ScheduleKmsKeyDeletion>();
    routes.mount::<api::CancelKmsKeyDeletion>();
    routes.mount::<api::DeleteKmsKey>();
    routes.mount::<api::GetStoreKeyStatus>();
    routes.mount::<api::RotateStoreKey>();
    routes.mount::<api::RetireStoreKey>();
    routes.mount::<api::RotateRootKey>();
}
