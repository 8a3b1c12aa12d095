//! `/api/v1/kms/keys`: the encryption keys of the caller's account.

use coffer_access::{IamOf, action};
use coffer_mgmt_api::{AlertKind, At};
use coffer_mgmt_api::{
    CancelKmsKeyDeletion, CreateKmsKey, DeleteKmsKey, DisableKmsKey, EnableKmsKey, ExternalKey,
    GetKmsKeyUsage, KeyServiceState, KeyServiceStatus, KmsKey, KmsKeyName, KmsKeyState,
    KmsKeyUsage, KmsKeyUse, KmsKeys, ListKmsKeys, RotateKmsKey, ScheduleKmsKeyDeletion,
};
use coffer_storage_engine::keys::{self, DELETION_DAYS, KeyInfo, KeyName, KeyState, KeyUsage};

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for ListKmsKeys {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<KmsKeys>, Failure> {
        let list = asked.may(action::ListEncryptionKeys, IamOf(asked.account()?))?;
        let keys =
            api.store.encryption_keys(&list)?.into_iter().map(|key| shown(api, key)).collect();
        let mut service = api.store.key_service(&list)?.map(shown_service);
        if let Some(service) = &mut service {
            let alerts = api.alerts.configuration().into_iter();
            let own = alerts.filter(|alert| alert.known_kind() == Some(AlertKind::KeyService));
            service.problems.extend(own.map(|alert| alert.message));
        }
        Ok(Reply::new(KmsKeys { keys, service }))
    }
}

impl Handled for GetKmsKeyUsage {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<KmsKeyUsage>, Failure> {
        let list = asked.may(action::ListEncryptionKeys, IamOf(asked.account()?))?;
        let usage = api.store.encryption_key_usage(&list, name(&asked.at)?).await?;
        let shown = |KeyUsage { bucket, versions, bytes }| KmsKeyUse { bucket, versions, bytes };
        Ok(Reply::new(KmsKeyUsage { buckets: usage.into_iter().map(shown).collect() }))
    }
}

impl Handled for CreateKmsKey {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<KmsKey>, Failure> {
        let create = asked.may(action::CreateEncryptionKey, IamOf(asked.account()?))?;
        let name = KeyName::parse(&asked.what.name);
        let name = name.map_err(|error| Failure::invalid_setting("name", error))?;
        let created = match &asked.what.service_key {
            Some(service_key) => api.store.create_external_key(create, name, service_key).await,
            None => api.store.create_encryption_key(create, name).await,
        };
        Ok(Reply::new(shown(api, created?)))
    }
}

impl Handled for RotateKmsKey {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<KmsKey>, Failure> {
        let rotate = asked.may(action::RotateEncryptionKey, IamOf(asked.account()?))?;
        Ok(Reply::new(shown(api, api.store.rotate_encryption_key(rotate, name(&asked.at)?).await?)))
    }
}

impl Handled for DisableKmsKey {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<KmsKey>, Failure> {
        let update = asked.may(action::UpdateEncryptionKey, IamOf(asked.account()?))?;
        let key = api.store.set_encryption_key_enabled(update, name(&asked.at)?, false).await?;
        Ok(Reply::new(shown(api, key)))
    }
}

impl Handled for EnableKmsKey {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<KmsKey>, Failure> {
        let update = asked.may(action::UpdateEncryptionKey, IamOf(asked.account()?))?;
        let key = api.store.set_encryption_key_enabled(update, name(&asked.at)?, true).await?;
        Ok(Reply::new(shown(api, key)))
    }
}

impl Handled for ScheduleKmsKeyDeletion {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<KmsKey>, Failure> {
        let delete = asked.may(action::DeleteEncryptionKey, IamOf(asked.account()?))?;
        let days = asked.what.days.unwrap_or(*DELETION_DAYS.end());
        let key =
            api.store.schedule_encryption_key_deletion(delete, name(&asked.at)?, days).await?;
        Ok(Reply::new(shown(api, key)))
    }
}

impl Handled for CancelKmsKeyDeletion {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<KmsKey>, Failure> {
        let cancel = asked.may(action::DeleteEncryptionKey, IamOf(asked.account()?))?;
        let key = api.store.cancel_encryption_key_deletion(cancel, name(&asked.at)?).await?;
        Ok(Reply::new(shown(api, key)))
    }
}

impl Handled for DeleteKmsKey {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let delete = asked.may(action::DeleteEncryptionKey, IamOf(asked.account()?))?;
        api.store.delete_encryption_key(delete, name(&asked.at)?).await?;
        Ok(Reply::new(()))
    }
}

fn name(in_path: &KmsKeyName) -> Result<KeyName, Failure> {
    let name = KeyName::parse(in_path.as_str());
    name.map_err(|error| Failure::path(KmsKeyName::INVALID, error.to_string()))
}

fn shown(api: &Api, key: KeyInfo) -> KmsKey {
    let (state, deletable_at) = match key.state {
        KeyState::Enabled => (KmsKeyState::Enabled, None),
        KeyState::Disabled => (KmsKeyState::Disabled, None),
        KeyState::PendingDeletion { after } => (KmsKeyState::PendingDeletion, Some(after)),
    };
    KmsKey {
        name: key.name.to_string(),
        state,
        managed: key.name.is_managed(),
        default: key.name.as_str() == KeyName::DEFAULT,
        created_at: key.created,
        rotated_at: key.rotated,
        versions: key.versions as u64,
        deletable_at,
        deletable: deletable_at.is_some_and(|time| time <= api.clock.wall()),
        default_of: key.default_of,
        external: key.external.map(|external| ExternalKey {
            service_key: external.service_key,
            version: external.version,
            usable: external.is_usable,
            problem: external.problem,
        }),
    }
}

fn shown_service(status: keys::KeyServiceStatus) -> KeyServiceStatus {
    KeyServiceStatus {
        state: match status.state {
            keys::KeyServiceState::NotConfigured => KeyServiceState::NotConfigured,
            keys::KeyServiceState::Connecting => KeyServiceState::Connecting,
            keys::KeyServiceState::Available => KeyServiceState::Available,
            keys::KeyServiceState::Failed => KeyServiceState::Failed,
        },
        problems: status.problems,
        store_key_version: status.store_key.as_ref().and_then(|key| key.version),
        store_key: status.store_key.map(|key| key.service_key),
    }
}
