//! Rules and grants in plain sentences.

use coffer_mgmt_api::{
    AclGrant, AclPermission, CorsRule, LifecycleRule, LifecycleTransition, RoutingRule,
};
use coffer_types::calendar;

use super::RuleSummary;
use crate::{format, text};

/// A rule's own name, or its position.
pub(super) fn rule_name(id: &str, index: usize) -> String {
    if id.is_empty() { text::rule_number(index + 1) } else { format::name(id) }
}

pub(super) fn lifecycle(index: usize, rule: &LifecycleRule) -> RuleSummary {
    let noncurrent =
        rule.noncurrent_days.map(format::days).map(|days| match rule.keep_noncurrent {
            Some(kept) => text::rule_deletes_noncurrent_keeping(days, kept),
            None => text::rule_deletes_noncurrent(days),
        });
    let actions = [
        rule.expire_days.map(format::days).map(text::rule_expires_after),
        rule.expire_date.map(calendar::format_day).map(text::rule_expires_on),
        noncurrent,
        rule.expire_delete_markers.then(text::rule_removes_markers),
        rule.abort_uploads_days.map(format::days).map(text::rule_aborts_uploads),
    ];
    let transitions = rule.transitions.iter().map(transition);
    let actions: Vec<_> = transitions.chain(actions.into_iter().flatten()).collect();
    let sentence = if actions.is_empty() {
        text::rule_has_no_action()
    } else {
        text::rule_sentence(scope(rule), actions.join("; "))
    };
    RuleSummary {
        name: rule_name(&rule.id, index),
        sentence: if rule.enabled { sentence } else { text::rule_is_disabled(sentence) },
    }
}

fn transition(transition: &LifecycleTransition) -> String {
    let class = format::name(&transition.storage_class);
    match (transition.noncurrent_days.map(format::days), transition.date) {
        (Some(days), _) => {
            let sentence = text::rule_transitions_noncurrent(class, days);
            match transition.keep_noncurrent {
                Some(kept) => text::rule_except_newest(sentence, kept),
                None => sentence,
            }
        }
        (None, Some(date)) => text::rule_transitions_on(class, calendar::format_day(date)),
        (None, None) => {
            text::rule_transitions_after(class, format::days(transition.days.unwrap_or(0)))
        }
    }
}

/// The objects that a rule applies to.
fn scope(rule: &LifecycleRule) -> String {
    let tags: Vec<_> = rule.tags.iter().map(|tag| format!("{}={}", tag.key, tag.value)).collect();
    let filters = [
        (!rule.prefix.is_empty()).then(|| text::rule_under(format::name(&rule.prefix))),
        (!tags.is_empty()).then(|| text::rule_tagged(tags.join(", "))),
        rule.larger_than.map(format::bytes).map(text::rule_larger_than),
        rule.smaller_than.map(format::bytes).map(text::rule_smaller_than),
    ];
    let filters: Vec<_> = filters.into_iter().flatten().collect();
    if filters.is_empty() {
        text::rule_all_objects()
    } else {
        text::rule_objects(filters.join(", "))
    }
}

pub(super) fn cors(index: usize, rule: &CorsRule) -> RuleSummary {
    let origins = if rule.allowed_origins.iter().any(|origin| origin == "*") {
        text::cors_any_origin()
    } else {
        rule.allowed_origins.join(", ")
    };
    let sentence = if origins.is_empty() || rule.allowed_methods.is_empty() {
        text::cors_incomplete()
    } else {
        text::cors_sentence(origins, rule.allowed_methods.join(", "))
    };
    RuleSummary { name: rule_name(rule.id.as_deref().unwrap_or_default(), index), sentence }
}

pub(super) fn routing(index: usize, rule: &RoutingRule) -> RuleSummary {
    let keys = format::name(&format!("/{}*", rule.if_prefix.as_deref().unwrap_or_default()));
    let source = match rule.if_status {
        Some(status) => text::routing_on_status(&keys, status),
        None => keys.clone(),
    };
    let path = match (&rule.replace_key, &rule.replace_prefix) {
        (Some(key), _) => format::name(&format!("/{key}")),
        (None, Some(prefix)) => format::name(&format!("/{prefix}*")),
        (None, None) => keys,
    };
    let target = format!("{}{path}", rule.host.as_deref().unwrap_or_default());
    RuleSummary { name: rule_name("", index), sentence: text::routing_sentence(source, target) }
}

pub(super) fn grant(_index: usize, grant: &AclGrant) -> RuleSummary {
    let sentence = match grant.permission {
        AclPermission::Read => text::acl_read(),
        AclPermission::Write => text::acl_write(),
        AclPermission::ReadAcl => text::acl_read_acl(),
        AclPermission::WriteAcl => text::acl_write_acl(),
        AclPermission::FullControl => text::acl_full_control(),
    };
    RuleSummary { name: grantee(&grant.grantee), sentence }
}

/// Who a grantee is.
fn grantee(grantee: &str) -> String {
    match grantee {
        AclGrant::ALL_USERS => text::panel_anyone(),
        AclGrant::AUTHENTICATED_USERS => text::acl_any_account(),
        AclGrant::LOG_DELIVERY => text::acl_log_delivery(),
        account => text::in_account(format::name(account)),
    }
}
