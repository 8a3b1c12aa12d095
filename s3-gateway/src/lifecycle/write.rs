//! Writes rules as a `LifecycleConfiguration`, in the form in which they were put.

use bytes::Bytes;
use coffer_storage_engine::lifecycle::{Expiry, Filter, FilterForm, LifecycleRules, Rule};

use crate::tagging;
use crate::wire::push_iso8601;
use crate::xml::Document;

const ROOT: &str = "LifecycleConfiguration";

/// The document of these rules.
pub(crate) fn write(rules: &LifecycleRules) -> Bytes {
    let mut document = Document::new(ROOT, 256 * rules.rules().len());
    for rule in rules.rules() {
        document.open("Rule");
        document.text("ID", &rule.id);
        filter(&mut document, &rule.filter);
        document.fixed("Status", if rule.is_enabled { "Enabled" } else { "Disabled" });
        actions(&mut document, rule);
        document.close("Rule");
    }
    document.finish(ROOT)
}

fn filter(document: &mut Document, filter: &Filter) {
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
        match rule.expiry {
            Some(Expiry::Days(days)) => document.plain("Days", days),
            Some(Expiry::Date(date)) => document.with("Date", |text| push_iso8601(text, date)),
            None => {}
        }
        if let Some(removes) = rule.removes_markers {
            document.plain("ExpiredObjectDeleteMarker", removes);
        }
        document.close("Expiration");
    }
    if let Some(noncurrent) = rule.noncurrent {
        document.open("NoncurrentVersionExpiration");
        document.plain("NoncurrentDays", noncurrent.days);
        if let Some(keep) = noncurrent.keep {
            document.plain("NewerNoncurrentVersions", keep);
        }
        document.close("NoncurrentVersionExpiration");
    }
    if let Some(days) = rule.abort_upload_days {
        document.open("AbortIncompleteMultipartUpload");
        document.plain("DaysAfterInitiation", days);
        document.close("AbortIncompleteMultipartUpload");
    }
}
