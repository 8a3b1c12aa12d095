//! The object versions that cannot be read, and their repair from a backup.

use std::sync::Arc;

use coffer_mgmt_api::{GetBackupState, ListUnreadableObjects, RestoreBucket, UnreadableObjects};
use coffer_types::BucketName;
use leptos::prelude::*;
use leptos_router::hooks::use_query_map;

use super::dialogs::Dialogs;
use crate::api::Question;
use crate::parts::{self, Input, Mood};
use crate::session::Session;
use crate::{format, live, text};

pub(super) const PATH: &str = "/drives/unreadable";

/// A link to the page, if the user may open it.
pub(super) fn link() -> AnyView {
    let link = || parts::link_button("link", text::unreadable_objects(), PATH.to_owned());
    Session::get().may::<ListUnreadableObjects>().then(link).into_any()
}

/// The page.
pub(crate) fn page() -> AnyView {
    let page = Dialogs::new();
    let query = use_query_map();
    let is_started = RwSignal::new(false);
    let list = live::follow_on_demand(move || {
        ((), ListUnreadableObjects { after: query.get().get("after") })
    });
    let started = move || {
        let backups =
            || parts::link_button("link", text::backups(), super::backups::PATH.to_owned());
        let backups = page.session.may::<GetBackupState>().then(backups);
        parts::note(Mood::Plain, text::repair_started(), ().into_any(), backups.into_any())
    };
    vec![
        parts::head(text::unreadable_objects(), text::unreadable_objects_why(), ().into_any()),
        parts::anew(move || is_started.get().then(started)),
        parts::loaded(list, move |list: UnreadableObjects| {
            let first = list.objects.first().filter(|_| page.session.may::<RestoreBucket>());
            let repair = first.map(|object| {
                let bucket = object.bucket.clone();
                let form = Arc::new(move || repair_form(&bucket, page, is_started));
                page.opener(text::repair_from_backup(), text::repair_from_backup(), form)
            });
            let is_first_page = query.get_untracked().get("after").is_none();
            parts::card(
                "",
                text::unreadable_versions(),
                repair.into_any(),
                table(list, is_first_page),
            )
        }),
        page.outlet(),
    ]
    .into_any()
}

fn table(list: UnreadableObjects, is_first_page: bool) -> AnyView {
    let rows = list.objects.into_iter().map(|object| {
        parts::row(vec![
            parts::datum("wrap", format!("{}/{}", object.bucket, object.key)),
            parts::datum("wide", object.version_id),
            parts::datum("r", format::bytes(object.size)),
        ])
    });
    let columns = vec![("", text::name()), ("wide", text::version_id()), ("r", text::size())];
    let mut inside = vec![match rows.len() {
        0 if is_first_page && list.next.is_none() => parts::nothing(text::none_unreadable()),
        0 => parts::nothing(text::none_unreadable_here()),
        _ => parts::table(columns, rows.collect()),
    }];
    inside.extend(list.next.map(|next| parts::next_page(format!("{PATH}?after={next}"))));
    inside.into_any()
}

fn repair_form(bucket: &str, page: Dialogs, is_started: RwSignal<bool>) -> AnyView {
    // The note about an earlier repair must not outlast one that fails.
    is_started.set(false);
    let mut prompt = page.prompt(text::repair_from_backup());
    prompt.is_done = Some(is_started);
    let bucket =
        prompt.field(Input::new("bucket", text::bucket()).help(text::repair_why()), bucket);
    let target =
        prompt.field(Input::optional("target", text::target()).help(text::target_why()), "");
    let request = move || {
        let restore = RestoreBucket {
            target: Some(target.trimmed()).filter(|target| !target.is_empty()),
            number: None,
            at: None,
            bucket: bucket.read(BucketName::parse)?,
            prefix: String::new(),
            into: None,
            replace_unreadable: true,
            passphrase: None,
        };
        Some(Question::of(&(), &restore))
    };
    prompt.validated(text::restore(), Box::new(request))
}
