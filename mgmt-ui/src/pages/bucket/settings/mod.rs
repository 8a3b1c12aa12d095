//! The bucket itself: what is in it, whether it keeps versions, emptying and deleting it.

mod policy;

use coffer_mgmt_api::{DeleteBucket, EmptyBucket, ListSweeps, SetVersioning, Sweeps, Versioning};
use leptos::prelude::*;
use leptos::task::spawn_local;

use self::policy::Edits;
use super::{Bucket, Shown, delete};
use crate::api::{self, Failed};
use crate::live;
use crate::pages::buckets::{PATH, kept};
use crate::parts::{self, Dialog};
use crate::session::Session;
use crate::{address, browser, format, text};

/// What the person is asked about.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Asked {
    Empty,
    Delete,
}

/// The card.
pub(super) fn view(bucket: Shown, name: coffer_types::BucketName) -> AnyView {
    let asked = RwSignal::new(None::<Asked>);
    let failed = RwSignal::new(None::<Failed>);
    let edits = RwSignal::new(None);
    let editor = policy::editor(name.clone(), edits);
    let sweeps = Session::get()
        .may::<ListSweeps>()
        .then(|| live::follow::<ListSweeps>(move || (name.clone(), ListSweeps {})));
    let inside = parts::loaded(bucket, move |bucket| facts(&bucket, asked, failed, edits));
    let freed = move || sweeps.and_then(|sweeps| sweeps.value.get()).and_then(freed);
    let dialog = move || {
        let what = asked.get()?;
        let bucket = bucket.value.get_untracked()?;
        Some(ask(what, &bucket, asked, failed))
    };
    let inside = view! {
        <div class="in">{parts::alert(failed)}{inside}{parts::anew(freed)}</div>
        {parts::anew(dialog)}
        {editor}
    };
    parts::card("", text::this_bucket(), ().into_any(), inside.into_any())
}

/// How far the space of deleted objects is free again.
fn freed(sweeps: Sweeps) -> Option<AnyView> {
    let removed: u64 = sweeps.sweeps.iter().map(|sweep| sweep.swept_versions).sum();
    let bytes: u64 = sweeps.sweeps.iter().map(|sweep| sweep.swept_bytes).sum();
    (!sweeps.sweeps.is_empty()).then(|| {
        let words = text::freeing(format::count(removed), format::bytes(bytes));
        view! { <p class="sub" role="status">{words}</p> }.into_any()
    })
}

fn facts(
    bucket: &Bucket,
    asked: RwSignal<Option<Asked>>,
    failed: RwSignal<Option<Failed>>,
    edits: Edits,
) -> AnyView {
    let session = Session::get();
    let content = bucket.content.map(|content| {
        let old = content.versions.saturating_sub(content.objects);
        view! {
            <dt>{text::objects()}</dt><dd>{format::count(content.objects)}</dd>
            <dt>{text::old_versions()}</dt><dd>{format::count(old)}</dd>
            <dt>{text::size()}</dt><dd>{format::bytes(content.bytes)}</dd>
        }
    });
    let (name, keeps) = (bucket.name.clone(), bucket.versioning == Versioning::Enabled);
    let pulse = expect_context::<live::Pulse>();
    let switch = move || {
        let name = name.clone();
        spawn_local(async move {
            failed.set(api::call(&name, &SetVersioning { enabled: !keeps }).await.err());
            pulse.now();
        });
    };
    let label = if keeps { text::stop_keeping() } else { text::keep_versions() };
    let asks = |label, what| parts::button("btn bad", label, move || asked.set(Some(what)));
    view! {
        <dl class="facts">
            {content}
            <dt>{text::versions()}</dt><dd>{kept(bucket.versioning)}</dd>
            <dt>{text::created()}</dt><dd>{format::ago(browser::now(), bucket.created)}</dd>
            {bucket.access.clone().map(|access| policy::state(bucket.name.clone(), access, edits, failed))}
        </dl>
        <div class="row">
            {session.may::<SetVersioning>().then(|| parts::button("btn", label, switch))}
            {session.may::<EmptyBucket>().then(|| asks(text::empty(), Asked::Empty))}
            {session.may::<DeleteBucket>().then(|| asks(text::delete_bucket(), Asked::Delete))}
        </div>
    }
    .into_any()
}

fn ask(
    what: Asked,
    bucket: &Bucket,
    asked: RwSignal<Option<Asked>>,
    failed: RwSignal<Option<Failed>>,
) -> AnyView {
    let name = bucket.name.clone();
    let content = bucket.content.unwrap_or_default();
    let is_full = content.versions + content.delete_markers > 0;
    let (pulse, go) = (expect_context::<live::Pulse>(), address::navigator());
    let counted = text::everything_goes(
        format::count(content.objects),
        format::count(content.versions.saturating_sub(content.objects)),
        format::bytes(content.bytes),
    );
    let (title, words, does) = match what {
        Asked::Empty => (text::empty_this(&name), counted, Some(text::empty())),
        Asked::Delete if is_full => (text::delete_this(&name), text::empty_first(), None),
        Asked::Delete => (text::delete_this(&name), text::bucket_goes(), Some(text::delete())),
    };
    let inside = view! { <p>{words}</p> }.into_any();
    parts::dialog(Dialog { title, inside, does }, move |sure| {
        asked.set(None);
        if !sure {
            return;
        }
        let (name, go) = (name.clone(), go.clone());
        spawn_local(async move {
            let done = match what {
                Asked::Empty => delete::empty(&name, "").await,
                Asked::Delete => api::call(&name, &DeleteBucket {}).await,
            };
            match done {
                Ok(()) if what == Asked::Delete => go(PATH, false),
                done => failed.set(done.err()),
            }
            pulse.now();
        });
    })
}
