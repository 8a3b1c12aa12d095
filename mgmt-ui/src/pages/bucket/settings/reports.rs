//! The cards for a bucket's access log and inventories.

use std::collections::BTreeSet;

use coffer_mgmt_api::{
    BucketSettingName, BucketSettings, DeleteInventory, DeleteLogging, INVENTORY_FIELDS,
    InventoryState, LogKeyFormat, PrefixMistake, SetInventory, SetLogging,
};
use coffer_types::BucketName;
use leptos::prelude::*;

use super::card::{Card, Edit, no_obstacle};
use super::{Settings, statement};
use crate::parts::{self, Field, Input, LocationField};
use crate::{browser, text};

pub(super) const LOGGING_CARD: Card = Card {
    setting: BucketSettingName::Logging,
    id: "logging",
    read_action: "s3:GetBucketLogging",
    write_action: "s3:PutBucketLogging",
    title: text::logging,
    about: text::logging_about,
    edit_label: text::logging_edit,
    summary: logging_summary,
    obstacle: no_obstacle,
    form: logging_form,
};

pub(super) const INVENTORY_CARD: Card = Card {
    setting: BucketSettingName::Inventory,
    id: "inventory",
    read_action: "s3:GetInventoryConfiguration",
    write_action: "s3:PutInventoryConfiguration",
    title: text::inventories,
    about: text::inventories_about,
    edit_label: text::inventories_edit,
    summary: inventories_summary,
    obstacle: no_obstacle,
    form: inventories_form,
};

const KEY_FORMATS: [LogKeyFormat; 3] =
    [LogKeyFormat::Simple, LogKeyFormat::EventTime, LogKeyFormat::DeliveryTime];

fn key_format_label(format: LogKeyFormat) -> String {
    match format {
        LogKeyFormat::Simple => text::logging_simple(),
        LogKeyFormat::EventTime => text::logging_by_event(),
        LogKeyFormat::DeliveryTime => text::logging_by_delivery(),
    }
}

fn facts_and_error(facts: Vec<(String, String)>, error: Option<&String>) -> AnyView {
    let warning = error.map(|error| parts::warnings(&[text::report_failing(error)]));
    (parts::facts(facts), warning).into_any()
}

/// The prefix in the bucket that another field names.
fn destination_prefix(stored: &str, bucket: Field) -> LocationField {
    let bucket = Signal::derive(move || bucket.value.with(|it| BucketName::parse(it.trim()).ok()));
    LocationField::prefix(stored, bucket)
}

fn destination_fields(card: &str, bucket: Field, prefix: LocationField) -> AnyView {
    let bucket_input = Input::new(&format!("{card}-to-bucket"), text::report_to_bucket());
    let prefix_input = Input::optional(&format!("{card}-to-prefix"), text::report_to_prefix());
    let bucket = parts::field(bucket, bucket_input.help(text::report_to_bucket_help()));
    (bucket, prefix.view(prefix_input)).into_any()
}

fn logging_summary(_: Settings, stored: &BucketSettings) -> AnyView {
    let state = stored.logging.clone().unwrap_or_default();
    let Some(logging) = state.configuration else { return statement(text::logging_none()) };
    let facts = vec![
        (text::report_destination(), format!("{}/{}", logging.to_bucket, logging.to_prefix)),
        (text::logging_key_format(), key_format_label(logging.key_format)),
    ];
    facts_and_error(facts, state.error.as_ref())
}

fn logging_form(edit: Edit, stored: BucketSettings) -> AnyView {
    let stored = stored.logging.and_then(|state| state.configuration);
    let old = stored.as_ref();
    let bucket = Field::with(old.map_or("", |it| it.to_bucket.as_str()));
    let prefix = destination_prefix(old.map_or("", |it| &it.to_prefix), bucket);
    let format = old.and_then(|old| KEY_FORMATS.iter().position(|it| *it == old.key_format));
    let format = RwSignal::new(format.unwrap_or_default());
    let remove = move || edit.save(edit.request(&DeleteLogging {}), Vec::new());
    let labels = KEY_FORMATS.map(key_format_label).into();
    let fields = (
        destination_fields("logging", bucket, prefix),
        parts::choose("logging-format", text::logging_key_format(), labels, format),
        old.map(|_| parts::button("btn bad", text::logging_remove(), remove)),
    );
    edit.simple_form(fields.into_any(), move || {
        let Some(to_bucket) = bucket.read(BucketName::parse) else { return };
        let Some(to_prefix) = prefix.read_path() else { return };
        let key_format = KEY_FORMATS[format.get_untracked()];
        let request = SetLogging { to_bucket, to_prefix, key_format };
        edit.save(edit.request(&request), vec![("toBucket", bucket), ("toPrefix", prefix.field)]);
    })
}

fn inventories_summary(_: Settings, stored: &BucketSettings) -> AnyView {
    let all = stored.inventory.iter().flat_map(|list| &list.inventories);
    let all: Vec<_> = all.map(inventory_summary).collect();
    if all.is_empty() { statement(text::inventories_none()) } else { all.into_any() }
}

fn inventory_summary(state: &InventoryState) -> AnyView {
    let inventory = &state.configuration;
    let schedule = match (inventory.disabled, inventory.weekly) {
        (true, _) => text::inventory_disabled(),
        (false, true) => text::inventory_weekly(),
        (false, false) => text::inventory_daily(),
    };
    let mut facts = vec![
        (text::inventory(), inventory.id.clone()),
        (text::report_destination(), format!("{}/{}", inventory.to_bucket, inventory.to_prefix)),
        (text::inventory_schedule(), schedule),
        (
            text::inventory_last(),
            state.delivered_at.map_or_else(text::inventory_pending, browser::local),
        ),
    ];
    facts.extend(state.manifest.clone().map(|key| (text::inventory_manifest(), key)));
    // The S3 API accepts any prefix.
    let warning = parts::warnings(PrefixMistake::warning(&inventory.prefix).as_slice());
    (facts_and_error(facts, state.error.as_ref()), warning).into_any()
}

/// Edits one inventory at a time, because saving one makes the user its author.
fn inventories_form(edit: Edit, stored: BucketSettings) -> AnyView {
    let all = stored.inventory.unwrap_or_default().inventories;
    let ids: Vec<_> = all.iter().map(|it| it.configuration.id.clone()).collect();
    let chosen = RwSignal::new(0);
    let chooser = (!all.is_empty()).then(|| {
        let labels = ids.iter().cloned().chain([text::inventory_new()]).collect();
        parts::choose("inventory-chosen", text::inventory(), labels, chosen)
    });
    let form = move || {
        let old = all.get(chosen.get()).map(|it: &InventoryState| &it.configuration);
        untrack(|| inventory_form(edit, old, if old.is_some() { Vec::new() } else { ids.clone() }))
    };
    (chooser, parts::anew(form)).into_any()
}

fn inventory_form(edit: Edit, old: Option<&SetInventory>, taken_ids: Vec<String>) -> AnyView {
    let field = |value: fn(&SetInventory) -> &str| Field::with(old.map_or("", value));
    let (id, bucket) = (field(|it| &it.id), field(|it| it.to_bucket.as_str()));
    let source = Signal::stored(Some(edit.settings.name.get_value()));
    let prefix = LocationField::prefix(old.map_or("", |it| &it.prefix), source);
    let to_prefix = destination_prefix(old.map_or("", |it| &it.to_prefix), bucket);
    let schedule = RwSignal::new(usize::from(old.is_some_and(|it| it.weekly)));
    let all_versions = RwSignal::new(old.is_some_and(|it| it.all_versions));
    let disabled = RwSignal::new(old.is_some_and(|it| it.disabled));
    let names = INVENTORY_FIELDS.map(str::to_owned);
    let columns: BTreeSet<_> = old.map_or(&names[..], |it| &it.fields).iter().cloned().collect();
    let columns = RwSignal::new(columns);
    let remove = move || edit.save(edit.request(&DeleteInventory { id: id.trimmed() }), Vec::new());
    let schedules = vec![text::inventory_daily(), text::inventory_weekly()];
    let fields = (
        old.is_none().then(|| parts::field(id, Input::new("inventory-id", text::inventory_id()))),
        destination_fields("inventory", bucket, to_prefix),
        prefix.view(Input::optional("inventory-prefix", text::inventory_prefix())),
        parts::choose("inventory-schedule", text::inventory_schedule(), schedules, schedule),
        parts::checkbox(text::inventory_all_versions(), all_versions),
        parts::checkbox(text::inventory_disabled(), disabled),
        parts::picks(text::inventory_fields(), names.map(|name| (name, None)).into(), columns),
        old.map(|_| parts::button("btn bad", text::inventory_remove(), remove)),
    );
    let old = old.cloned();
    edit.simple_form(fields.into_any(), move || {
        let Some(to_bucket) = bucket.read(BucketName::parse) else { return };
        if taken_ids.contains(&id.trimmed()) {
            id.wrong.set(Some(text::inventory_id_taken()));
            return;
        }
        let (Some(to_path), Some(path)) = (to_prefix.read_path(), prefix.read_path()) else {
            return;
        };
        let same_destination = old.as_ref().filter(|it| it.to_bucket == to_bucket);
        let request = SetInventory {
            id: id.trimmed(),
            to_bucket,
            to_prefix: to_path,
            to_account: same_destination.and_then(|it| it.to_account.clone()),
            prefix: path,
            weekly: schedule.get_untracked() == 1,
            all_versions: all_versions.get_untracked(),
            disabled: disabled.get_untracked(),
            fields: columns.get_untracked().into_iter().collect(),
        };
        let fields =
            vec![("toBucket", bucket), ("toPrefix", to_prefix.field), ("prefix", prefix.field)];
        edit.save(edit.request(&request), fields);
    })
}
