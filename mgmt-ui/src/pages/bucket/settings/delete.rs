//! The card that empties and deletes a bucket.

use coffer_mgmt_api::{Content, DeleteBucket, EmptyBucket, ListSweeps, Sweeps};
use coffer_types::BucketName;
use futures::FutureExt;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::{Settings, section};
use crate::pages::bucket::controls::guarded;
use crate::pages::bucket::permissions::{DELETE_BUCKET, EMPTY_BUCKET};
use crate::pages::buckets::PATH;
use crate::pages::controls::{self, Confirmation};
use crate::parts::{self, Dialog};
use crate::session::Session;
use crate::{address, api, format, live, text};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Question {
    Empty,
    Delete,
}

pub(super) fn card(settings: Settings) -> AnyView {
    let question = RwSignal::new(None::<Question>);
    let content = Memo::new(move |_| settings.bucket.value.with(|bucket| bucket.as_ref()?.content));
    let name = settings.name.get_value();
    let sweeps = Session::get()
        .may::<ListSweeps>()
        .then(|| live::follow::<ListSweeps>(move || (name.clone(), ListSweeps {})));
    let progress = move || sweeps?.value.get().and_then(progress);
    let close = move || _ = question.try_set(None);
    let dialog = move || {
        question.get().map(|question| match question {
            Question::Empty => untrack(|| empty_dialog(settings.name.get_value(), content, close)),
            Question::Delete => delete_dialog(settings.name.get_value(), content, close),
        })
    };
    let ask = move |asked| move || question.set(Some(asked));
    let page = settings.page;
    let locked = move || page.has_lock().then(text::lock_prevents_emptying);
    let obstacle = Signal::derive(move || page.denied(&[EMPTY_BUCKET]).or_else(locked));
    let empty = guarded("btn bad", text::bucket_empty(), obstacle, Box::new(ask(Question::Empty)));
    let delete =
        page.button("btn bad", text::bucket_delete(), &[DELETE_BUCKET], ask(Question::Delete));
    let inside = view! {
        <p>{move || content.get().map(controls::content_summary)}</p>
        {parts::anew(progress)}
        <div class="setting">
            <p class="sub">{move || locked().unwrap_or_else(text::bucket_empty_about)}</p>
            {empty}
        </div>
        <div class="setting">
            <p class="sub">{text::bucket_delete_about()}</p>
            {delete}
        </div>
        {parts::anew(dialog)}
    };
    section(text::bucket_empty_or_delete(), inside)
}

/// How much of the deleted data's space has been reclaimed.
fn progress(Sweeps { sweeps, .. }: Sweeps) -> Option<AnyView> {
    let versions: u64 = sweeps.iter().map(|sweep| sweep.swept_versions).sum();
    let bytes: u64 = sweeps.iter().map(|sweep| sweep.swept_bytes).sum();
    (!sweeps.is_empty()).then(|| {
        let progress = text::bucket_reclaiming(format::count(versions), format::bytes(bytes));
        view! { <p class="sub" role="status">{progress}</p> }.into_any()
    })
}

fn empty_dialog(
    name: BucketName,
    content: Memo<Option<Content>>,
    close: impl Fn() + 'static,
) -> AnyView {
    let inside = view! {
        <p><b>{move || content.get().map(controls::content_summary)}</b></p>
        <p>{text::bucket_empty_about()}" "{text::bucket_cannot_undo()}</p>
        <p>{text::bucket_empty_keeps_newer()}</p>
    };
    let confirmation = Confirmation {
        title: text::bucket_empty_title(&name),
        inside: inside.into_any(),
        phrase: Some(name.to_string()),
        action: text::bucket_empty(),
    };
    // The position is read now, so that the deletion covers only what the user could see.
    let bucket = name.clone();
    let position = async move { api::call(&bucket, &ListSweeps {}).await.map(|it| it.up_to) };
    let position = position.boxed_local().shared();
    spawn_local(position.clone().map(drop));
    let empty = move || {
        let (bucket, position) = (name.clone(), position.clone());
        async move {
            let request = EmptyBucket { prefix: String::new(), up_to: Some(position.await?) };
            api::call(&bucket, &request).await.map(drop)
        }
    };
    controls::confirm(confirmation, empty, close)
}

/// Tracks `content`, so that it offers the deletion as soon as an emptied bucket is swept.
fn delete_dialog(
    name: BucketName,
    content: Memo<Option<Content>>,
    close: impl Fn() + 'static,
) -> AnyView {
    let title = text::bucket_delete_title(&name);
    if let Some(content) = content.get().filter(|content| *content != Content::default()) {
        let inside = view! {
            <p><b>{controls::content_summary(content)}</b></p>
            <p>{text::bucket_not_empty()}</p>
        };
        let dialog = Dialog { title, inside: inside.into_any(), does: None };
        return untrack(|| parts::dialog(dialog, move |_| close()));
    }
    let inside = view! { <p>{text::bucket_delete_about()}" "{text::bucket_cannot_undo()}</p> };
    let confirmation = Confirmation {
        title,
        inside: inside.into_any(),
        phrase: Some(name.to_string()),
        action: text::bucket_delete(),
    };
    let go = address::navigator();
    let delete = move || {
        let (name, go) = (name.clone(), go.clone());
        async move { api::call(&name, &DeleteBucket {}).await.map(|()| go(PATH, false)) }
    };
    untrack(|| controls::confirm(confirmation, delete, close))
}
