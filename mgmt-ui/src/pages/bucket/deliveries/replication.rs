//! The Replication tab: replication rules, their form, and the actions on their destinations.

use std::sync::Arc;

use coffer_mgmt_api::{
    BucketReplication, ControlBucketReplication, DeliveryState, DeliveryStatus,
    GetBucketReplication, ReplicationAction, ReplicationRule, SetBucketReplication, StartImport,
    TargetKind,
};
use coffer_types::{BucketName, TargetName};
use leptos::prelude::*;

use super::{BucketPage, Context, RuleRow, key_filter, rules_table, status};
use crate::api::Question;
use crate::pages::targets;
use crate::parts::{self, Field, Input, Pairs};
use crate::{live, text};

pub(in crate::pages::bucket) fn tab(page: BucketPage) -> AnyView {
    let (context, bucket) = (Context::new(page), page.place.get_untracked().bucket);
    let live = live::follow(move || (bucket.clone(), GetBucketReplication {}));
    context.layout(parts::loaded(live, move |all: BucketReplication| {
        let BucketReplication { rules, revision, destinations } = all.clone();
        let stored =
            Arc::new(SetBucketReplication { rules, revision: Some(revision), no_test: false });
        let rows = (0..stored.rules.len()).map(|index| row(context, &stored, index)).collect();
        let table = rules_table(rows, text::replicate_what(), text::replicate_none());
        let add = context.page.session.may::<SetBucketReplication>().then(|| {
            context.page.action(
                "btn",
                text::rule_add(),
                Arc::new(move || form(context, &stored, None)),
            )
        });
        let mut cards = vec![parts::card("", text::replicate_rules(), add.into_any(), table)];
        cards.extend(destinations.iter().map(|it| status::card(it, actions(context, &all, it))));
        cards.into_any()
    }))
}

fn row(context: Context, stored: &Arc<SetBucketReplication>, index: usize) -> RuleRow {
    let (page, stored, mut changed) = (context.page, Arc::clone(stored), (**stored).clone());
    let rule = changed.rules[index].clone();
    let buttons = page.session.may::<SetBucketReplication>().then(|| {
        changed.rules[index].disabled = !rule.disabled;
        let toggle = if rule.disabled {
            page.sender(
                text::upload_resume(),
                text::replicate_resume(&rule.id),
                context.request(&changed),
            )
        } else {
            page.sender(
                text::upload_pause(),
                text::replicate_pause(&rule.id),
                context.request(&changed),
            )
        };
        changed.rules.remove(index);
        let edit = Arc::new(move || form(context, &stored, Some(index)));
        let (title, effect) = (text::delivery_delete(&rule.id), text::replicate_delete_effect());
        vec![
            toggle,
            page.opener(text::change(), text::delivery_edit(&rule.id), edit),
            page.confirm_button(text::delete(), title, effect, context.request(&changed)),
        ]
    });
    let tags = rule.tags.iter().map(|tag| format!("{}={}", tag.key, tag.value));
    let mut kinds = vec![text::replicate_versions()];
    kinds.extend((!rule.skip_delete_markers).then(text::replicate_markers));
    kinds.extend(rule.permanent_deletes.then(text::replicate_deletions));
    kinds.extend(rule.acls.then(text::replicate_acls));
    kinds.extend(rule.forward_replicas.then(text::replicate_forwarded));
    RuleRow {
        id: rule.id,
        destination: format!("{}/{}", rule.target, rule.to_bucket),
        filters: key_filter(&rule.prefix, "").into_iter().chain(tags).collect(),
        details: if rule.disabled { text::paused() } else { kinds.join(", ") },
        buttons: buttons.unwrap_or_default(),
    }
}

/// Adds a rule, or edits the one at `index`.
fn form(context: Context, stored: &SetBucketReplication, index: Option<usize>) -> AnyView {
    let old = index.map(|index| &stored.rules[index]);
    let mut prompt =
        context.page.prompt(old.map_or_else(text::rule_add, |it| text::delivery_edit(&it.id)));
    let target = Field::with(old.map_or("", |it| it.target.as_str()));
    prompt.add(targets::field(target, |kind| kind == TargetKind::S3));
    let input =
        Input::new("to-bucket", text::replicate_bucket()).help(text::replicate_bucket_help());
    let to_bucket = prompt.field(input, old.map_or("", |it| it.to_bucket.as_str()));
    let prefix = context.add_prefix(&mut prompt, old.map_or("", |it| &it.prefix));
    let tags = Pairs::new(old.map(|it| it.tags.clone()).unwrap_or_default());
    prompt.add(tags.view(text::tags(), text::tags_add()));
    let [markers, deletions, acls, replicas] = [
        (text::replicate_markers(), old.is_none_or(|it| !it.skip_delete_markers)),
        (text::replicate_deletions(), old.is_some_and(|it| it.permanent_deletes)),
        (text::replicate_acls(), old.is_some_and(|it| it.acls)),
        (text::replicate_forwarded(), old.is_some_and(|it| it.forward_replicas)),
    ]
    .map(|(what, is_on)| {
        let option = RwSignal::new(is_on);
        prompt.add(parts::checkbox(text::replicate_option(what), option));
        option
    });
    let input =
        Input::new("priority", text::replicate_priority()).help(text::replicate_priority_help());
    let priority = prompt.field(input, &old.map_or(0, |it| it.priority).to_string());

    let id = Field::with(old.map_or("", |it| &it.id));
    let class = Field::with(old.and_then(|it| it.storage_class.as_deref()).unwrap_or_default());
    let key = Field::with(old.and_then(|it| it.encryption_key.as_deref()).unwrap_or_default());
    let more = vec![
        parts::field(id, Input::optional("name", text::name())),
        parts::field(class, Input::optional("class", text::panel_storage_class())),
        parts::field(key, Input::optional("key", text::replicate_key())),
    ];
    prompt.add(parts::folded(text::targets_more(), more.into_any()));
    let tests = RwSignal::new(true);
    prompt.add(parts::checkbox(text::delivery_test_on_save(), tests));
    let (disabled, stored) = (old.is_some_and(|it| it.disabled), stored.clone());
    let request = move || {
        let rule = ReplicationRule {
            id: id.trimmed(),
            target: target.read(TargetName::parse)?,
            to_bucket: to_bucket.read(BucketName::parse)?,
            disabled,
            priority: priority
                .read(|it| it.parse::<i32>().map_err(|_| text::replicate_priority_invalid()))?,
            prefix: prefix.read_path()?,
            tags: tags.filled(),
            skip_delete_markers: !markers.get_untracked(),
            permanent_deletes: deletions.get_untracked(),
            storage_class: Some(class.trimmed()).filter(|it| !it.is_empty()),
            encryption_key: Some(key.trimmed()).filter(|it| !it.is_empty()),
            acls: acls.get_untracked(),
            forward_replicas: replicas.get_untracked(),
        };
        let mut request =
            SetBucketReplication { no_test: !tests.get_untracked(), ..stored.clone() };
        match index {
            Some(index) => request.rules[index] = rule,
            None => request.rules.push(rule),
        }
        Some(context.request(&request))
    };
    prompt.validated(text::save(), Box::new(request))
}

fn actions(context: Context, all: &BucketReplication, status: &DeliveryStatus) -> Vec<AnyView> {
    let (page, target) = (context.page, status.target.clone());
    if !page.session.may::<ControlBucketReplication>() {
        return Vec::new();
    }
    let send = |label, action| {
        let target = Some(target.clone());
        let request = ControlBucketReplication { action, target, include_replicas: false };
        page.send_action(label, context.request(&request))
    };
    let retry = (status.state == DeliveryState::Failing)
        .then(|| send(text::try_again(), ReplicationAction::Retry));
    let test = (status.state != DeliveryState::Paused)
        .then(|| send(text::targets_test(), ReplicationAction::Test));
    let may_have_newer = status.paused_by_restore || status.failed > 0;
    let fetch = all
        .fetch_from(&status.bucket, status)
        .filter(|_| may_have_newer && page.session.may::<StartImport>())
        .map(|it| {
            page.action(
                "btn",
                text::replicate_fetch(),
                Arc::new(move || fetch_form(context, it.clone())),
            )
        });
    let resync = Arc::new(move || resync_form(context, target.clone()));
    let resync = page.action("btn", text::replicate_resync(), resync);
    vec![retry.into_any(), fetch.into_any(), resync, test.into_any()]
}

fn fetch_form(context: Context, request: StartImport) -> AnyView {
    let mut prompt = context.page.prompt(text::replicate_fetch_title(&request.target));
    prompt.add(view! { <p>{text::replicate_fetch_help()}</p> }.into_any());
    prompt.view(text::replicate_fetch(), Box::new(move || Question::of(&(), &request)))
}

fn resync_form(context: Context, target: TargetName) -> AnyView {
    let mut prompt = context.page.prompt(text::replicate_resync_title(&target));
    let replicas = RwSignal::new(false);
    prompt.add(view! { <p>{text::replicate_resync_help()}</p> }.into_any());
    prompt.add(parts::checkbox(text::replicate_replicas(), replicas));
    let request = move || {
        context.request(&ControlBucketReplication {
            action: ReplicationAction::Resync,
            target: Some(target.clone()),
            include_replicas: replicas.get_untracked(),
        })
    };
    prompt.view(text::replicate_resync(), Box::new(request))
}
