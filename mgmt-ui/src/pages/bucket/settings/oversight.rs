//! The cards for what the root account sets for a bucket: its quota, and the audit of its writes.

use coffer_mgmt_api::{GetAuditStatus, GetBucketQuota, SetBucketAudit, SetBucketQuota};
use leptos::prelude::*;

use super::{Settings, section, statement};
use crate::api::Question;
use crate::pages::dialogs::Dialogs;
use crate::pages::limits::quota_button;
use crate::{format, live, parts, text};

pub(super) fn quota_card(settings: Settings) -> AnyView {
    let (page, bucket) = (Dialogs::new(), settings.name.get_value());
    let live = live::follow_json(Question::of(&bucket, &GetBucketQuota {}));
    let state = parts::loaded(live, move |quota| {
        let used = format::bytes(quota["usedBytes"].as_u64().unwrap_or_default());
        let bytes = quota["bytes"].as_u64();
        let usage = |bytes| text::limits_usage(used, format::bytes(bytes));
        let mut row = vec![statement(bytes.map_or_else(text::limits_no_quota, usage))];
        if page.session.may::<SetBucketQuota>() {
            row.push(quota_button(page, bucket.to_string(), bytes));
        }
        parts::within("setting", row.into_any())
    });
    section(text::limits_quota(), vec![state, page.outlet()].into_any())
}

pub(super) fn audit_card(settings: Settings) -> AnyView {
    let (page, bucket) = (Dialogs::new(), settings.name.get_value());
    if !page.session.may::<GetAuditStatus>() {
        return ().into_any();
    }
    let live = live::follow_json(Question::of(&(), &GetAuditStatus {}));
    let state = parts::loaded(live, move |status| {
        let audited = status["buckets"].as_array();
        let is_on = audited.is_some_and(|all| all.iter().any(|name| name == bucket.as_str()));
        let (state, label) = if is_on {
            (text::audit_writes_on(), text::audit_writes_stop())
        } else {
            (text::audit_writes_off(), text::audit_writes_start())
        };
        let mut row = vec![statement(state)];
        if page.session.may::<SetBucketAudit>() {
            let request = Question::of(&bucket, &SetBucketAudit { writes: !is_on });
            row.push(page.confirm_button(
                label.clone(),
                label,
                text::audit_writes_effect(),
                request,
            ));
        }
        parts::within("setting", row.into_any())
    });
    section(text::audit(), vec![state, page.outlet()].into_any())
}
