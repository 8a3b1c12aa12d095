//! Notification and replication rules between the API and their stored form. An unchanged rule keeps
//! the spelling that an S3 client gave it.

use coffer_control_plane::feeds::Dialect;
use coffer_http_common::metadata::{STORAGE_CLASSES, parse_storage_class, storage_class};
use coffer_mgmt_api as api;
use coffer_storage_engine::attributes::Tag;
use coffer_storage_engine::feed::{FeedRules, NotificationRule, ReplicationRule, RuleOptions};
use coffer_storage_engine::lifecycle::{Filter, FilterForm};

use crate::failure::Failure;

pub(crate) fn show_notification(rule: &NotificationRule) -> api::NotificationRule {
    let NotificationRule { id, target, written_as, events, prefix, suffix, .. } = rule.clone();
    api::NotificationRule {
        id,
        target,
        events,
        prefix,
        suffix,
        minio_names: Dialect::of(&written_as) == Dialect::Minio,
    }
}

pub(crate) fn parse_notification(
    rule: &api::NotificationRule,
    old: &FeedRules,
) -> NotificationRule {
    if let Some(same) = old.notifications.iter().find(|it| show_notification(it) == *rule) {
        return same.clone();
    }
    let api::NotificationRule { id, target, events, prefix, suffix, minio_names } = rule.clone();
    let written_as = format!("arn:{}:sqs::{target}:", if minio_names { "minio" } else { "coffer" });
    NotificationRule { id, target, written_as, form: 0, events, prefix, suffix, author: None }
}

pub(crate) fn show_replication(rule: &ReplicationRule) -> api::ReplicationRule {
    let rule = rule.clone();
    api::ReplicationRule {
        id: rule.id,
        target: rule.target,
        to_bucket: rule.bucket,
        disabled: !rule.is_enabled,
        priority: rule.priority,
        prefix: rule.filter.prefix.unwrap_or_default(),
        tags: rule
            .filter
            .tags
            .into_iter()
            .map(|Tag { key, value }| api::Tag { key, value })
            .collect(),
        skip_delete_markers: !rule.markers,
        permanent_deletes: rule.deletions,
        storage_class: rule.class.map(|class| storage_class(class).to_owned()),
        encryption_key: rule.encryption_key,
        acls: rule.options.acls,
        forward_replicas: rule.options.forwards_replicas,
    }
}

pub(crate) fn parse_replication(
    rule: &api::ReplicationRule,
    old: &FeedRules,
) -> Result<ReplicationRule, Failure> {
    if let Some(same) = old.replication.iter().find(|it| show_replication(it) == *rule) {
        return Ok(same.clone());
    }
    let rule = rule.clone();
    let unknown = || {
        Failure::invalid_field(
            "rules",
            format!("a storage class is one of {}", STORAGE_CLASSES.join(", ")),
        )
    };
    let form = if rule.tags.is_empty() { FilterForm::Single } else { FilterForm::And };
    let tags = rule.tags.into_iter().map(|api::Tag { key, value }| Tag { key, value }).collect();
    Ok(ReplicationRule {
        id: rule.id,
        is_enabled: !rule.disabled,
        priority: rule.priority,
        written_as: format!("arn:coffer:replication::{}:{}", rule.target, rule.to_bucket),
        target: rule.target,
        bucket: rule.to_bucket,
        filter: Filter { form, prefix: Some(rule.prefix), tags, ..Filter::default() },
        markers: !rule.skip_delete_markers,
        deletions: rule.permanent_deletes,
        class: rule
            .storage_class
            .map(|name| parse_storage_class(&name).ok_or_else(unknown))
            .transpose()?,
        encryption_key: rule.encryption_key,
        options: RuleOptions {
            acls: rule.acls,
            forwards_replicas: rule.forward_replicas,
            ..RuleOptions::default()
        },
    })
}
