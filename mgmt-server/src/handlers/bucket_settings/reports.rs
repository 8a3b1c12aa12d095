//! Reads and changes the access log and the inventories of a bucket.

use coffer_access::SimpleSetting;
use coffer_control_plane::reports::{
    Destination, Inventories, Inventory, InventoryOptions, KeyFormat, Logging, ReportError,
    ReportStatus, Reports, inventory_field,
};
use coffer_mgmt_api::{
    DeleteInventory, DeleteLogging, InventoryList, InventoryState, LogKeyFormat, LoggingState,
    PrefixMistake, SetInventory, SetLogging,
};
use hyper::StatusCode;

use super::{SettingProof, authorize};
use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for SetLogging {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let put = authorize(api, &asked, Logging::PUT)?;
        let Self { to_bucket: bucket, to_prefix: prefix, key_format } = asked.what;
        check_prefix("toPrefix", &prefix)?;
        let key_format = match key_format {
            LogKeyFormat::Simple => KeyFormat::Simple,
            LogKeyFormat::EventTime => KeyFormat::EventTime,
            LogKeyFormat::DeliveryTime => KeyFormat::DeliveryTime,
        };
        let to = Destination { bucket, prefix, account: None };
        reports(api).put_logging(put, to, key_format).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for DeleteLogging {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let delete = authorize(api, &asked, Logging::DELETE)?;
        api.bucket_settings.delete::<Logging>(delete).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for SetInventory {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let put = authorize(api, &asked, Inventories::PUT)?;
        let given = asked.what;
        check_prefix("toPrefix", &given.to_prefix)?;
        check_prefix("prefix", &given.prefix)?;
        let options = InventoryOptions {
            id: given.id,
            is_enabled: !given.disabled,
            is_weekly: given.weekly,
            has_all_versions: given.all_versions,
            prefix: given.prefix,
            fields: given.fields.iter().map(|it| inventory_field(it)).collect::<Result<_, _>>()?,
        };
        let to = Destination {
            bucket: given.to_bucket,
            prefix: given.to_prefix,
            account: given.to_account,
        };
        reports(api).put_inventory(put, to, options).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for DeleteInventory {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<()>, Failure> {
        let delete = authorize(api, &asked, Inventories::DELETE)?;
        reports(api).delete_inventory(delete, asked.what.id).await?;
        Ok(Reply::new(()))
    }
}

pub(super) fn logging(api: &Api, get: &SettingProof) -> Result<LoggingState, Failure> {
    let Some(logging) = api.bucket_settings.get::<Logging>(get) else {
        return Ok(LoggingState::default());
    };
    let key_format = match logging.key_format {
        KeyFormat::Unspecified | KeyFormat::Simple => LogKeyFormat::Simple,
        KeyFormat::EventTime => LogKeyFormat::EventTime,
        KeyFormat::DeliveryTime => LogKeyFormat::DeliveryTime,
    };
    let to = logging.route.destination.clone();
    let configuration = Some(SetLogging { to_bucket: to.bucket, to_prefix: to.prefix, key_format });
    Ok(LoggingState { configuration, error: reports(api).status(&logging.route)?.error })
}

pub(super) fn inventories(api: &Api, get: &SettingProof) -> Result<InventoryList, Failure> {
    let stored = api.bucket_settings.get::<Inventories>(get).unwrap_or_default();
    let mut inventories = Vec::new();
    for Inventory { route, options } in stored.0.clone() {
        let ReportStatus { delivered_at, manifest, error } = reports(api).status(&route)?;
        let configuration = SetInventory {
            id: options.id,
            to_bucket: route.destination.bucket,
            to_prefix: route.destination.prefix,
            to_account: route.destination.account,
            prefix: options.prefix,
            weekly: options.is_weekly,
            all_versions: options.has_all_versions,
            disabled: !options.is_enabled,
            fields: options.fields.iter().map(|it| it.name().to_owned()).collect(),
        };
        inventories.push(InventoryState { configuration, delivered_at, manifest, error });
    }
    Ok(InventoryList { inventories })
}

/// The S3 API accepts every prefix, as AWS does, so it remains the way to set an unusual one.
fn check_prefix(field: &str, prefix: &str) -> Result<(), Failure> {
    let Some(mistake) = PrefixMistake::find(prefix) else { return Ok(()) };
    let detail = format!(
        "invalid prefix {prefix:?}: {mistake}; if keys really start with these characters, set it \
         through the S3 API"
    );
    Err(Failure::invalid_field(field, detail))
}

fn reports(api: &Api) -> Reports {
    Reports::new(&api.store, &api.bucket_settings)
}

impl From<ReportError> for Failure {
    fn from(error: ReportError) -> Self {
        let detail = error.to_string();
        match error {
            ReportError::Invalid(_) => {
                Self::bad_request("invalid-report", "Invalid configuration", detail)
            }
            ReportError::UnsupportedField => Self::invalid_field("fields", detail),
            ReportError::NoDestination(_) | ReportError::Replaced(_) => {
                Self::invalid_field("toBucket", detail)
            }
            ReportError::NotFound => {
                Self::new(StatusCode::NOT_FOUND, "no-such-inventory", "No such inventory", detail)
            }
            ReportError::Revoked => Self::signed_out(),
            ReportError::Denied(denied) => denied.into(),
            ReportError::Rules(error) => error.into(),
            ReportError::Object(error) => error.into(),
        }
    }
}
