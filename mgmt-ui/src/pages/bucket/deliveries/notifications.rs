//! The Events tab: notification rules, their form, and the actions on their deliveries.

use std::collections::BTreeSet;
use std::sync::Arc;

use coffer_mgmt_api::{
    ControlNotifications, DeliveryState, DeliveryStatus, GetNotifications, NotificationAction,
    NotificationRule, Notifications, RejectedNotification, SetNotifications, TargetKind,
};
use coffer_types::{TargetName, Timestamp};
use leptos::prelude::*;

use super::{BucketPage, Context, RuleRow, key_filter, rules_table, status};
use crate::api::Question;
use crate::pages::{controls, targets};
use crate::parts::{self, Field, Input};
use crate::{browser, format, live, text};

const DEFAULT_EVENTS: [&str; 2] = ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"];
const OTHER_EVENTS: [&str; 7] = [
    "s3:LifecycleExpiration:*",
    "s3:ObjectTagging:*",
    "s3:ObjectAcl:Put",
    "s3:ObjectRetention:Put",
    "s3:ObjectLegalHold:Put",
    "s3:Replication:*",
    "coffer:PackagePublished",
];

pub(in crate::pages::bucket) fn tab(page: BucketPage) -> AnyView {
    let (context, bucket) = (Context::new(page), page.place.get_untracked().bucket);
    let live = live::follow(move || (bucket.clone(), GetNotifications::default()));
    context.layout(parts::loaded(live, move |Notifications { rules, revision, destinations }| {
        let stored = Arc::new(SetNotifications { rules, revision: Some(revision), no_test: false });
        let rows = (0..stored.rules.len()).map(|index| row(context, &stored, index)).collect();
        let table = rules_table(rows, text::panel_events(), text::notification_none());
        let add = context.page.session.may::<SetNotifications>().then(|| {
            context.page.action(
                "btn",
                text::rule_add(),
                Arc::new(move || form(context, &stored, None)),
            )
        });
        let mut cards = vec![parts::card("", text::notification_rules(), add.into_any(), table)];
        let card = |it| status::card_with(it, actions(context, it), rejected(context, it));
        cards.extend(destinations.iter().map(card));
        cards.into_any()
    }))
}

fn row(context: Context, stored: &Arc<SetNotifications>, index: usize) -> RuleRow {
    let (page, stored, mut without) = (context.page, Arc::clone(stored), (**stored).clone());
    let rule = without.rules.remove(index);
    let buttons = page.session.may::<SetNotifications>().then(|| {
        let edit = Arc::new(move || form(context, &stored, Some(index)));
        let (title, effect) = (text::delivery_delete(&rule.id), text::notification_delete_effect());
        vec![
            page.opener(text::change(), text::delivery_edit(&rule.id), edit),
            page.confirm_button(text::delete(), title, effect, context.request(&without)),
        ]
    });
    RuleRow {
        id: rule.id,
        destination: rule.target.to_string(),
        filters: key_filter(&rule.prefix, &rule.suffix).into_iter().collect(),
        details: rule.events.join(", "),
        buttons: buttons.unwrap_or_default(),
    }
}

/// Adds a rule, or edits the one at `index`.
fn form(context: Context, stored: &SetNotifications, index: Option<usize>) -> AnyView {
    let old = index.map(|index| &stored.rules[index]);
    let mut prompt =
        context.page.prompt(old.map_or_else(text::rule_add, |it| text::delivery_edit(&it.id)));
    let target = Field::with(old.map_or("", |it| it.target.as_str()));
    prompt.add(targets::field(target, TargetKind::receives_events));
    if let Some(previous) = old.map(|it| it.target.to_string()) {
        prompt.add(parts::anew(move || {
            (target.value.get() != previous).then(|| text::notification_moved(&previous))
        }));
    }

    let picked: BTreeSet<_> = old.map_or_else(
        || DEFAULT_EVENTS.map(str::to_owned).into(),
        |it| it.events.iter().cloned().collect(),
    );
    let known = [DEFAULT_EVENTS.as_slice(), OTHER_EVENTS.as_slice()].concat();
    let custom = picked.iter().map(String::as_str).filter(|name| !known.contains(name));
    let names = custom.chain(known.iter().copied()).map(|name| (name.to_owned(), None)).collect();
    let events = RwSignal::new(picked);
    prompt.add(parts::picks(text::panel_events(), names, events));

    let prefix = context.add_prefix(&mut prompt, old.map_or("", |it| &it.prefix));
    let suffix = prompt.field(
        Input::optional("suffix", text::notification_suffix()),
        old.map_or("", |it| &it.suffix),
    );
    let id = prompt.field(Input::optional("name", text::name()), old.map_or("", |it| &it.id));
    let minio_names = RwSignal::new(old.is_some_and(|it| it.minio_names));
    prompt.add(parts::checkbox(text::notification_minio_names(), minio_names));
    let tests = RwSignal::new(true);
    prompt.add(parts::checkbox(text::delivery_test_on_save(), tests));
    let stored = stored.clone();
    let request = move || {
        let rule = NotificationRule {
            id: id.trimmed(),
            target: target.read(TargetName::parse)?,
            events: events.get_untracked().into_iter().collect(),
            prefix: prefix.read_path()?,
            suffix: suffix.value.get_untracked(),
            minio_names: minio_names.get_untracked(),
        };
        let mut request = SetNotifications { no_test: !tests.get_untracked(), ..stored.clone() };
        match index {
            Some(index) => request.rules[index] = rule,
            None => request.rules.push(rule),
        }
        Some(context.request(&request))
    };
    prompt.validated(text::save(), Box::new(request))
}

/// Each button keeps its slot, so that a refresh does not give the focused one another meaning.
fn actions(context: Context, status: &DeliveryStatus) -> Vec<AnyView> {
    let (page, target) = (context.page, &status.target);
    let test = context.test_button(target.clone());
    if !page.session.may::<ControlNotifications>() {
        return vec![test];
    }
    let request = |action| control(context, target, action, None);
    let confirmed = |label: String, title: String, effect: String, action| {
        let (request, button) = (request(action), label.clone());
        let draw = move || {
            let (title, effect, close) = (title.clone(), effect.clone(), move || page.close());
            controls::confirm_request(title, effect, button.clone(), request.clone(), close)
        };
        page.action("btn", label, Arc::new(draw))
    };
    let is_failing = status.state == DeliveryState::Failing;
    let retry =
        is_failing.then(|| page.send_action(text::try_again(), request(NotificationAction::Retry)));
    let skip = (is_failing && status.backlog > 0).then(|| {
        let (title, effect) = (text::notification_skip_title(), text::notification_skip_effect());
        confirmed(text::upload_skip(), title, effect, NotificationAction::Skip)
    });
    let drop = (status.rejected > 0).then(|| {
        let (title, effect) = (text::notification_drop_all(), text::notification_drop_effect());
        confirmed(title.clone(), title, effect, NotificationAction::Drop)
    });
    let acknowledge = (status.lost > 0).then(|| {
        page.send_action(text::notification_acknowledge(), request(NotificationAction::Acknowledge))
    });
    let replay = status.replay_from.map(|oldest| {
        let target = target.clone();
        page.action(
            "btn",
            text::notification_replay(),
            Arc::new(move || replay_form(context, target.clone(), oldest)),
        )
    });
    [retry, skip, drop, acknowledge, replay, Some(test)].map(IntoAny::into_any).into()
}

fn control(
    context: Context,
    target: &TargetName,
    action: NotificationAction,
    number: Option<u64>,
) -> Question {
    let target = Some(target.clone());
    context.request(&ControlNotifications { action, target, since: None, number })
}

/// The events that a target has rejected, each with its actions.
fn rejected(context: Context, status: &DeliveryStatus) -> AnyView {
    let (page, events) = (context.page, &status.rejected_events);
    if events.is_empty() {
        return ().into_any();
    }
    let row = |it: &RejectedNotification| {
        let key = format::name(&it.key);
        let request = |action| control(context, &status.target, action, Some(it.number));
        let buttons = page.session.may::<ControlNotifications>().then(|| {
            let retry = request(NotificationAction::Retry);
            let send = move || page.send(retry.clone());
            vec![
                parts::act(
                    text::notification_retry(),
                    text::notification_retry_one(&key),
                    false,
                    send,
                ),
                page.confirm_button(
                    text::notification_drop(),
                    text::notification_drop_one(&key),
                    text::notification_drop_effect(),
                    request(NotificationAction::Drop),
                ),
            ]
        });
        parts::row(vec![
            parts::datum("wide", browser::local(it.time)),
            parts::datum("wide", it.event.clone()),
            parts::datum("wrap", key),
            parts::datum("wrap", format::without_bidi(&it.error)),
            parts::cell("acts", buttons.into_any()),
        ])
    };
    let columns = vec![
        ("wide", text::time()),
        ("wide", text::delivery_event()),
        ("", text::panel_key()),
        ("", text::delivery_response()),
        ("unseen", text::change()),
    ];
    let (table, shown) =
        (parts::table(columns, events.iter().map(row).collect()), events.len() as u64);
    let more = (status.rejected > shown).then(|| {
        let line = text::notification_rejected_more(shown, format::count(status.rejected));
        parts::within("in", line.into_any())
    });
    status::titled(text::delivery_rejected(), vec![table, more.into_any()].into_any())
}

fn replay_form(context: Context, target: TargetName, oldest: Timestamp) -> AnyView {
    let mut prompt = context.page.prompt(text::notification_replay_title(&target));
    let oldest = browser::local(oldest);
    let since = RwSignal::new(oldest.replace(' ', "T"));
    let field = view! {
        <p>{text::notification_replay_help(&oldest)}</p>
        <div class="field">
            <label for="since">{text::since()}</label>
            <input id="since" type="datetime-local" step="1" required=true bind:value=since />
        </div>
    };
    prompt.add(field.into_any());
    let request = move || {
        let (target, since) =
            (Some(target.clone()), Some(browser::time_in(&since.get_untracked())?));
        Some(context.request(&ControlNotifications {
            action: NotificationAction::Replay,
            target,
            since,
            number: None,
        }))
    };
    prompt.validated(text::notification_replay(), Box::new(request))
}
