//! Object lock, retention and legal holds.

use coffer_mgmt_api as api;
use coffer_storage_engine::attributes::{
    DefaultRetention, LegalHold, LockConfiguration, Retention, RetentionMode, RetentionPeriod,
};
use coffer_storage_engine::bucket::BucketError;

use crate::failure::Failure;

/// Parses the field `defaultRetention`.
pub(crate) fn parse(default: Option<api::DefaultRetention>) -> Result<LockConfiguration, Failure> {
    let Some(api::DefaultRetention { mode, days, years }) = default else {
        return Ok(LockConfiguration::default());
    };
    let (period, field) = match (days, years) {
        (Some(days), None) => (RetentionPeriod::Days(days), "defaultRetention.days"),
        (None, Some(years)) => (RetentionPeriod::Years(years), "defaultRetention.years"),
        _ => return Err(Failure::invalid_setting("defaultRetention", "give either days or years")),
    };
    if !period.is_valid() {
        return Err(Failure::invalid_setting(field, BucketError::InvalidRetentionPeriod));
    }
    Ok(LockConfiguration { default: Some(DefaultRetention { mode: parse_mode(mode), period }) })
}

pub(crate) fn shown(lock: LockConfiguration) -> api::ObjectLock {
    let default_retention = lock.default.map(|DefaultRetention { mode, period }| {
        let (days, years) = match period {
            RetentionPeriod::Days(days) => (Some(days), None),
            RetentionPeriod::Years(years) => (None, Some(years)),
        };
        api::DefaultRetention { mode: shown_mode(mode), days, years }
    });
    api::ObjectLock { default_retention }
}

pub(crate) fn parse_retention(api::Retention { mode, until }: api::Retention) -> Retention {
    Retention { mode: parse_mode(mode), until }
}

pub(crate) fn shown_retention(Retention { mode, until }: Retention) -> api::Retention {
    api::Retention { mode: shown_mode(mode), until }
}

pub(crate) fn shown_hold(LegalHold { is_on, by, since }: LegalHold) -> api::LegalHold {
    api::LegalHold { on: is_on, by, since }
}

fn parse_mode(mode: api::RetentionMode) -> RetentionMode {
    match mode {
        api::RetentionMode::Governance => RetentionMode::Governance,
        api::RetentionMode::Compliance => RetentionMode::Compliance,
    }
}

fn shown_mode(mode: RetentionMode) -> api::RetentionMode {
    match mode {
        RetentionMode::Governance => api::RetentionMode::Governance,
        RetentionMode::Compliance => api::RetentionMode::Compliance,
    }
}
