//! Targets: other servers that the store connects to.

use std::sync::Arc;

use coffer_mgmt_api::{
    CreateTarget, DeleteTarget, HealthOfTarget, ListTargets, TargetInfo, TargetKind, TargetTest,
    Targets, TestTarget, UpdateTarget,
};
use coffer_types::TargetName;
use leptos::prelude::*;

use super::deliveries::detail;
use super::dialogs::Dialogs;
use super::target_form::form;
use crate::api::Question;
use crate::location::{Expected, Location};
use crate::parts::{self, Field, Input, LocationField, Mood};
use crate::session::Session;
use crate::{browser, live, text};

/// Its address.
pub(crate) const PATH: &str = "/targets";

/// The page.
pub(crate) fn page() -> AnyView {
    let (page, live) = (Dialogs::new(), live::watch::<ListTargets>());
    let table = parts::loaded(live, move |Targets { targets }| {
        if targets.is_empty() {
            return parts::nothing(text::targets_none());
        }
        let columns = vec![
            ("", text::name()),
            ("health", text::targets_health()),
            ("wide", text::targets_kind()),
            ("wide", text::targets_url()),
            ("wide", text::targets_identity()),
            ("wide", text::targets_used_by()),
            ("unseen", text::change()),
        ];
        parts::table(columns, targets.into_iter().map(|target| row(target, page)).collect())
    });
    let head = parts::head(text::targets(), text::targets_why(), create_button(page, "btn main"));
    vec![head, parts::within("card", table), page.outlet()].into_any()
}

pub(super) fn create_button(page: Dialogs, class: &'static str) -> AnyView {
    let button = || page.action(class, text::targets_new(), Arc::new(move || form(page, None)));
    page.session.may::<CreateTarget>().then(button).into_any()
}

/// A list of the targets that fit, or a text field for a user who may not list targets.
pub(super) fn field(field: Field, fits: fn(TargetKind) -> bool) -> AnyView {
    let typed = move |help| parts::field(field, Input::new("target", text::target()).help(help));
    if !Session::get().may::<ListTargets>() {
        return typed(text::delivery_target_help());
    }
    let choose = move |Targets { targets }| {
        let fitting = targets.iter().filter(|it| fits(it.kind));
        let mut names: Vec<_> = fitting.map(|it| it.name.to_string()).collect();
        // The current target comes first, even if it has been deleted.
        let current = field.trimmed();
        if !current.is_empty() {
            names.retain(|name| *name != current);
            names.insert(0, current);
        }
        if names.is_empty() {
            let link = parts::link_button("btn", text::targets(), PATH.to_owned());
            return vec![typed(text::delivery_no_target()), parts::within("row", link)].into_any();
        }
        let (chosen, options) = (RwSignal::new(0_usize), names.clone());
        Effect::new(move |_| field.value.set(names[chosen.get()].clone()));
        parts::data("", parts::choose("target", text::target(), options, chosen))
    };
    let listed = live::follow_on_demand(|| ((), ListTargets {}));
    parts::anew(move || match listed.value.get() {
        Some(targets) => untrack(|| choose(targets)),
        None if listed.failed.with(Option::is_some) => typed(text::delivery_target_help()),
        None => parts::coming(),
    })
}

/// The state of a field for a bucket at another store, with or without a prefix.
pub(super) fn place_field(place: &str) -> LocationField {
    LocationField::new(place, Signal::derive(|| None), Expected::Folder)
}

/// Its value as `BUCKET` or `BUCKET/PREFIX`.
pub(super) fn read_place(field: LocationField) -> Option<String> {
    let Location { bucket, path } = field.read()?;
    Some(format!("{bucket}/{path}").trim_end_matches('/').to_owned())
}

fn row(target: TargetInfo, page: Dialogs) -> AnyView {
    let (name, mut buttons) = (&target.name, Vec::new());
    if page.session.may::<TestTarget>() {
        let tested = name.clone();
        let draw = move || {
            page.info(text::targets_test_one(&tested), test(tested.clone(), Box::new(works)))
        };
        let (label, spoken) = match target.kind {
            TargetKind::S3 | TargetKind::Registry => {
                (text::targets_test(), text::targets_test_one(name))
            }
            _ => (text::targets_send(), text::targets_send_one(name)),
        };
        buttons.push(page.opener(label, spoken, Arc::new(draw)));
    }
    if page.session.may::<UpdateTarget>() {
        let stored = target.clone();
        buttons.push(page.opener(
            text::change(),
            text::targets_edit(name),
            Arc::new(move || form(page, Some(&stored))),
        ));
    }
    if page.session.may::<DeleteTarget>() {
        let request = Question::of(name, &DeleteTarget {});
        buttons.push(page.confirm_button(
            text::delete(),
            text::targets_delete(name),
            text::targets_delete_effect(),
            request,
        ));
    }
    let kind = target.kind.as_str().to_owned();
    let users: Vec<_> = target.used_by.iter().map(ToString::to_string).collect();
    parts::row(vec![
        parts::datum("wrap", name.to_string()),
        parts::cell("wrap health", health(&target.health)),
        parts::datum("wide", kind),
        parts::datum("wrap wide", target.url),
        parts::datum("wrap wide", target.events.map_or(target.access_key, |it| it.arn)),
        parts::datum("wrap wide", users.join(", ")),
        parts::cell("acts", buttons.into_any()),
    ])
}

fn health(health: &HealthOfTarget) -> AnyView {
    let mut lines = vec![match health.state.as_str() {
        HealthOfTarget::WORKING => parts::badge(Mood::Good, text::targets_working()),
        HealthOfTarget::FAILING => parts::badge(Mood::Bad, text::delivery_failing()),
        _ => parts::badge(Mood::Plain, text::targets_unused()),
    }];
    let since = health.failing_since.map(|time| text::targets_since(browser::local(time)));
    lines.extend(since.iter().chain(&health.error).map(|line| detail(line)));
    lines.into_any()
}

/// Tests a target, and shows the error, the response to the test event, or its buckets with `show`.
pub(super) fn test(name: TargetName, show: Box<dyn Fn(Vec<String>) -> AnyView + Send>) -> AnyView {
    let result = live::follow_on_demand(move || (name.clone(), TestTarget {}));
    parts::loaded(result, move |test| outcome(test, &*show))
}

/// The same for a test that has run.
pub(super) fn outcome(test: TargetTest, show: &dyn Fn(Vec<String>) -> AnyView) -> AnyView {
    match (test.error, test.response) {
        (Some(error), _) => {
            parts::note(Mood::Bad, text::targets_fails(), parts::words(&error), ().into_any())
        }
        (None, Some(response)) => parts::note(
            Mood::Good,
            text::targets_delivered(),
            parts::words(&response),
            ().into_any(),
        ),
        (None, None) => show(test.buckets),
    }
}

#[allow(clippy::needless_pass_by_value)] // the signature of `show`
pub(super) fn works(buckets: Vec<String>) -> AnyView {
    parts::note(Mood::Good, text::targets_works(buckets.len()), ().into_any(), ().into_any())
}
