//! Targets: other servers that the store connects to.

use std::sync::Arc;

use coffer_mgmt_api::{
    CreateTarget, DeleteTarget, Hidden, ListTargets, TargetInfo, TargetKind, TargetTest, Targets,
    TestTarget, UpdateTarget,
};
use coffer_types::TargetName;
use leptos::prelude::*;

use super::dialogs::Dialogs;
use crate::api::Question;
use crate::parts::{self, Field, Input, Mood};
use crate::{live, text};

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
            ("wide", text::targets_url()),
            ("wide", text::access_key()),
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

fn row(target: TargetInfo, page: Dialogs) -> AnyView {
    let (name, mut buttons) = (&target.name, Vec::new());
    if page.session.may::<TestTarget>() {
        let tested = name.clone();
        let works = |buckets: Vec<String>| {
            parts::note(
                Mood::Good,
                text::targets_works(buckets.len()),
                ().into_any(),
                ().into_any(),
            )
        };
        let draw = move || {
            page.info(text::targets_test_one(&tested), test(tested.clone(), Box::new(works)))
        };
        buttons.push(page.opener(
            text::targets_test(),
            text::targets_test_one(name),
            Arc::new(draw),
        ));
    }
    if page.session.may::<UpdateTarget>() {
        let stored = target.clone();
        buttons.push(page.opener(
            text::change(),
            text::targets_edit(name),
            Arc::new(move || form(page, Some(stored.clone()))),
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
    parts::row(vec![
        parts::datum("wrap", name.to_string()),
        parts::datum("wrap wide", target.url),
        parts::datum("wrap wide", target.access_key),
        parts::cell("acts", buttons.into_any()),
    ])
}

/// Connects to a target, and shows its buckets with `show`, or else the error.
pub(super) fn test(name: TargetName, show: Box<dyn Fn(Vec<String>) -> AnyView + Send>) -> AnyView {
    let result = live::follow_on_demand(move || (name.clone(), TestTarget {}));
    parts::loaded(result, move |TargetTest { error, buckets }| match error {
        Some(error) => {
            parts::note(Mood::Bad, text::targets_fails(), parts::words(&error), ().into_any())
        }
        None => show(buckets),
    })
}

/// Creates a target, or edits the `stored` one.
fn form(page: Dialogs, stored: Option<TargetInfo>) -> AnyView {
    let old = stored.as_ref();
    let mut prompt =
        page.prompt(old.map_or_else(text::targets_new, |it| text::targets_edit(&it.name)));
    let name = match old {
        Some(old) => Field::with(old.name.as_str()),
        None => prompt.field(Input::new("name", text::name()), ""),
    };
    let url = prompt.field(
        Input::new("url", text::targets_url()).help(text::targets_url_help()),
        old.map_or("", |it| &it.url),
    );
    let key =
        prompt.field(Input::new("key", text::access_key()), old.map_or("", |it| &it.access_key));
    let input = Input {
        fill: "new-password",
        optional: old.is_some(),
        ..Input::new("secret", text::targets_secret())
    };
    let secret =
        prompt.field(input.help(old.map(|_| text::targets_secret_kept()).unwrap_or_default()), "");

    let old_proxy = old.and_then(|it| it.proxy.clone()).unwrap_or_default();
    let old_bucket = old.and_then(|it| it.bucket.as_deref()).unwrap_or_default();
    let [region, bucket, proxy, ca] =
        [old.map_or("", |it| &it.region), old_bucket, &old_proxy, ""].map(Field::with);
    let keeps_ca = RwSignal::new(old.is_some_and(|it| it.has_ca));
    let virtual_host = RwSignal::new(old.is_some_and(|it| it.virtual_host));
    let more = vec![
        parts::field(region, Input::optional("region", text::region())),
        parts::field(
            bucket,
            Input::optional("bucket", text::targets_bucket()).help(text::targets_bucket_help()),
        ),
        parts::field(proxy, Input::optional("proxy", text::targets_proxy())),
        parts::text_area(ca, Input::optional("ca", text::targets_ca())),
        keeps_ca
            .get_untracked()
            .then(|| parts::checkbox(text::targets_keep_ca(), keeps_ca))
            .into_any(),
        parts::checkbox(text::targets_virtual_host(), virtual_host),
    ];
    prompt.add(parts::folded(text::targets_more(), more.into_any()));
    let request = move || {
        let name = name.read(TargetName::parse)?;
        let settings = UpdateTarget {
            url: Some(url.trimmed()),
            region: Some(region.trimmed()),
            access_key: Some(key.trimmed()),
            secret: Some(secret.trimmed()).filter(|it| !it.is_empty()).map(Hidden::new),
            virtual_host: Some(virtual_host.get_untracked()),
            bucket: Some(bucket.trimmed()),
            ca: Some(ca.trimmed()).filter(|it| !it.is_empty() || !keeps_ca.get_untracked()),
            // The stored URL may have a password, which the field does not show.
            proxy: Some(proxy.trimmed()).filter(|it| *it != old_proxy).map(Hidden::new),
        };
        Some(match &stored {
            Some(_) => Question::of(&name, &settings),
            None => Question::of(&(), &CreateTarget { name, kind: TargetKind::S3, settings }),
        })
    };
    prompt.validated(text::save(), Box::new(request))
}
