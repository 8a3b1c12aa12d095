//! The versions of an object: look at one, restore it, or delete it for good.

use coffer_mgmt_api::{DeleteObjects, ListVersions, RestoreVersion, Versions};
use coffer_types::ObjectKey;
use leptos::prelude::*;
use leptos::task::spawn_local;

use crate::api::{self, Failed};
use crate::live;
use crate::pages::bucket::head::Version;
use crate::pages::bucket::{Place, delete};
use crate::parts::{self, Dialog};
use crate::session::Session;
use crate::{browser, format, text};

type Row = coffer_mgmt_api::Version;

/// The list. `news` changes when the object does.
pub(super) fn list(place: Memo<Place>, object: Version, news: RwSignal<u32>) -> Option<AnyView> {
    let key = ObjectKey::parse(object.key.as_str()).ok()?;
    let bucket = object.place.bucket.clone();
    let live = live::follow::<ListVersions>(move || {
        (bucket.clone(), ListVersions { key: key.clone(), after: None })
    });
    let failed = RwSignal::new(None::<Failed>);
    let doomed = RwSignal::new(None::<Row>);
    let changed = move |done: Result<(), Failed>| {
        failed.set(done.err());
        news.update(|news| *news += 1);
        live.pulse.now();
    };
    let rows = {
        let object = object.clone();
        move |versions: Versions| {
            let more = versions.next.is_some();
            let rows = versions.versions.into_iter();
            let rows = rows.map(|version| row(place, &object, version, doomed, changed));
            view! {
                <ul class="versions">{rows.collect::<Vec<_>>()}</ul>
                {more.then(|| view! { <p class="sub">{text::more_versions()}</p> })}
            }
            .into_any()
        }
    };
    let dialog = move || {
        let object = object.clone();
        doomed.get().map(|version| {
            let inside = view! { <p>{text::version_goes()}</p> }.into_any();
            let dialog =
                Dialog { title: text::delete_version(), inside, does: Some(text::delete()) };
            parts::dialog(dialog, move |sure| {
                doomed.set(None);
                if sure {
                    let (bucket, key) = (object.place.bucket.clone(), object.key.clone());
                    let id = version.id.clone();
                    spawn_local(async move {
                        changed(delete::one(&bucket, &key, Some(id)).await);
                    });
                }
            })
        })
    };
    let view = view! {
        <section aria-label=text::versions()>
            <h3>{text::versions()}</h3>
            {parts::alert(failed)}
            {parts::loaded(live, rows)}
            {parts::anew(dialog)}
        </section>
    };
    Some(view.into_any())
}

fn row(
    place: Memo<Place>,
    object: &Version,
    version: Row,
    doomed: RwSignal<Option<Row>>,
    changed: impl Fn(Result<(), Failed>) + Copy + 'static,
) -> AnyView {
    let when = format::ago(browser::now(), version.modified);
    let what = if version.delete_marker { text::deleted() } else { format::bytes(version.size) };
    let (key, id, bucket) = (object.key.clone(), version.id.clone(), object.place.bucket.clone());
    let link = {
        let (key, id) = (key.clone(), id.clone());
        move || {
            place.with(|place| {
                Place { version: Some(id.clone()), ..place.object(Some(&key)) }.link()
            })
        }
    };
    let restore = (Session::get().may::<RestoreVersion>()
        && !version.latest
        && !version.delete_marker)
        .then(|| {
            let restore = move |_| {
                let (bucket, key, version) = (bucket.clone(), key.clone(), id.clone());
                spawn_local(async move {
                    let Ok(key) = ObjectKey::parse(key.as_str()) else {
                        return;
                    };
                    changed(api::call(&bucket, &RestoreVersion { key, version }).await.map(drop));
                });
            };
            view! { <button class="link" type="button" on:click=restore>{text::restore()}</button> }
        });
    let current = (object.id.as_ref() == Some(&version.id)).then_some("true");
    let is_marker = version.delete_marker;
    let delete = Session::get().may::<DeleteObjects>().then(|| {
        parts::act(text::delete(), text::delete_version_of(&when), true, move || {
            doomed.set(Some(version.clone()));
        })
    });
    let shown = if is_marker {
        view! { <span>{when}</span> }.into_any()
    } else {
        view! { <a href=link aria-current=current>{when}</a> }.into_any()
    };
    view! {
        <li>
            <span class="grow">{shown}</span>
            <span class="sub">{what}</span>
            {restore}
            {delete}
        </li>
    }
    .into_any()
}
