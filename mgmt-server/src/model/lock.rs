//! Object lock, retention and legal holds.

use coffer_mgmt_api as api;
use coffer_storage_engine::attributes::{
    DefaultRetention, LegalHold, LockConfiguration, Retention, RetentionMode, RetentionPeriod,
};
use coffer_storage_engine::bucket::BucketError;
use coffer_types::Timestamp;

use crate::failure::Failure;

/// The last date that the S3 API accepts and shows.
const LAST_DATE: Timestamp = Timestamp::from_millis(253_402_207_200_999);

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

/// Parses the field `retention`. A date in the wrong unit must not lock a version for good.
pub(crate) fn parse_retention(retention: api::Retention) -> Result<Retention, Failure> {
    let api::Retention { mode, until } = retention;
    if until > LAST_DATE {
        let problem = "it must be in milliseconds since 1970, and not after 9999-12-30T22:00Z";
        return Err(Failure::invalid_setting("retention.until", problem));
    }
    Ok(Retention { mode: parse_mode(mode), until })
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
