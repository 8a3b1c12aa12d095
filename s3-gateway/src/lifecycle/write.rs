//! Writes rules as a `LifecycleConfiguration`, in the form in which they were put.

use bytes::Bytes;
use coffer_storage_engine::lifecycle::{
    Expiry, Filter, FilterForm, LifecycleRules, NoncurrentExpiry, Rule, Transition, TransitionTime,
};

use crate::wire::push_iso8601;
use crate::xml::Document;
use crate::{storage_class, tagging};

const ROOT: &str = "LifecycleConfiguration";

/// The document of these rules.
pub(crate) fn write(rules: &LifecycleRules) -> Bytes {
    let mut document = Document::new(ROOT, 256 * rules.rules().len());
    for rule in rules.rules() {
        document.open("Rule");
        document.text("ID", &rule.id);
        filter(&mut document, &rule.filter);
        document.fixed("Status", if rule.is_enabled { "Enabled" } else { "Disabled" });
        for it in &rule.transitions {
            transition(&mut document, it);
        }
        actions(&mut document, rule);
        document.close("Rule");
    }
    document.finish(ROOT)
}

pub(crate) fn filter(document: &mut Document, filter: &Filter) {
    let wrappers: &[&str] = match filter.form {
        FilterForm::Legacy => &[],
        FilterForm::Single => &["Filter"],
        FilterForm::And => &["Filter", "And"],
    };
    for name in wrappers {
        document.open(name);
    }
    if let Some(prefix) = &filter.prefix {
        document.text("Prefix", prefix);
    }
    for tag in &filter.tags {
        tagging::write(document, tag);
    }
    if let Some(bytes) = filter.larger_than {
        document.plain("ObjectSizeGreaterThan", bytes);
    }
    if let Some(bytes) = filter.smaller_than {
        document.plain("ObjectSizeLessThan", bytes);
    }
    for name in wrappers.iter().rev() {
        document.close(name);
    }
}

fn actions(document: &mut Document, rule: &Rule) {
    if rule.expiry.is_some() || rule.removes_markers.is_some() {
        document.open("Expiration");
        if let Some(expiry) = rule.expiry {
            current_time(document, expiry);
        }
        if let Some(removes) = rule.removes_markers {
            document.plain("ExpiredObjectDeleteMarker", removes);
        }
        document.close("Expiration");
    }
    if let Some(noncurrent) = rule.noncurrent {
        document.open("NoncurrentVersionExpiration");
        noncurrent_time(document, noncurrent);
        document.close("NoncurrentVersionExpiration");
    }
    if let Some(days) = rule.abort_upload_days {
        document.open("AbortIncompleteMultipartUpload");
        document.plain("DaysAfterInitiation", days);
        document.close("AbortIncompleteMultipartUpload");
    }
}

fn transition(document: &mut Document, transition: &Transition) {
    let is_noncurrent = transition.noncurrent().is_some();
    let name = if is_noncurrent { "NoncurrentVersionTransition" } else { "Transition" };
    document.open(name);
    match transition.time {
        TransitionTime::Current(expiry) => current_time(document, expiry),
        TransitionTime::Noncurrent(period) => noncurrent_time(document, period),
    }
    storage_class::write(document, transition.class);
    document.close(name);
}

fn current_time(document: &mut Document, expiry: Expiry) {
    match expiry {
        Expiry::Days(days) => document.plain("Days", days),
        Expiry::Date(date) => document.with("Date", |text| push_iso8601(text, date)),
    }
}

fn noncurrent_time(document: &mut Document, period: NoncurrentExpiry) {
    document.plain("NoncurrentDays", period.days);
    if let Some(keep) = period.keep {
        document.plain("NewerNoncurrentVersions", keep);
    }
}
