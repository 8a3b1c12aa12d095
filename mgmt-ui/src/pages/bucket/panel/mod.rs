//! One object beside the listing: what it is, what is stored with it, and its versions.

mod preview;
mod readers;
mod versions;

use coffer_mgmt_api::{DeleteObjects, ListVersions, Versioning};
use gloo_net::http::Method;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::head::{Head, Version};
use super::{Place, Shown, delete};
use crate::api::Failed;
use crate::icon::{self, icon};
use crate::parts;
use crate::session::Session;
use crate::{address, browser, format, s3, text};

/// The card.
pub(super) fn view(
    place: Memo<Place>,
    key: &str,
    version: Option<String>,
    bucket: Shown,
) -> AnyView {
    let object = Version { place: place.get_untracked(), key: key.to_owned(), id: version };
    // Changes when there is something new about it.
    let news = RwSignal::new(0_u32);
    let head = RwSignal::new(None::<Result<Head, Failed>>);
    {
        let object = object.clone();
        Effect::new(move |_| {
            news.track();
            let url = object.url();
            spawn_local(async move {
                let checksums = [("x-amz-checksum-mode".to_owned(), "ENABLED".to_owned())];
                let answer = s3::call(Method::HEAD, &url, &checksums, "").await;
                head.set(Some(answer.map(|answer| Head(answer.headers().entries().collect()))));
            });
        });
    }
    let title = format::name(object.file_name());
    let may_list = Session::get().may::<ListVersions>();
    let has_versions = Memo::new(move |_| {
        may_list
            && bucket
                .value
                .with(|it| it.as_ref().is_some_and(|it| it.versioning != Versioning::Off))
    });
    let old = {
        let object = object.clone();
        move || has_versions.get().then(|| versions::list(place, object.clone(), news))
    };
    let inside = {
        let object = object.clone();
        move || match head.get() {
            None => parts::coming(),
            Some(Ok(head)) => found(&object, &head, news, bucket),
            Some(Err(failed)) if failed.status() == 404 => {
                view! { <p class="sub">{text::no_such_object()}</p> }.into_any()
            }
            Some(Err(failed)) => {
                view! { <p class="sub">{parts::words(&failed.words().0)}</p> }.into_any()
            }
        }
    };
    let close = move || place.with(|place| place.object(None).link());
    let label = title.clone();
    view! {
        <aside class="card panel" aria-label=label>
            <header>
                <h2 data-server=""><bdi>{title}</bdi></h2>
                <span class="spacer"></span>
                <a class="icon" href=close aria-label=text::close()>{icon(icon::CLOSE)}</a>
            </header>
            <div class="in">{parts::anew(inside)}{parts::anew(old)}{readers::shown(&object)}</div>
        </aside>
    }
    .into_any()
}

fn found(object: &Version, head: &Head, news: RwSignal<u32>, bucket: Shown) -> AnyView {
    let size = head.size();
    let exact = (size >= 1_024).then(|| {
        view! { " "<span class="sub">{format::count(size)}" B"</span> }
    });
    let changed = browser::date(head.get("last-modified"));
    let parts = head.get("etag").trim_matches('"').rsplit_once('-').map(|(_, parts)| {
        view! { <dt>{text::parts()}</dt><dd>{parts.to_owned()}</dd> }
    });
    let sums = head.named("x-amz-checksum-").filter(|(name, _)| *name != "type");
    let sums = sums.map(|(name, sum)| {
        view! {
            <dt data-server="">{name.to_uppercase()}</dt>
            <dd class="mono" data-server="">{sum.to_owned()}</dd>
        }
    });
    let own = head.named("x-amz-meta-").map(|(name, value)| {
        view! {
            <dt data-server="">{format::name(name)}</dt>
            <dd data-server=""><bdi>{format::name(value)}</bdi></dd>
        }
    });
    let path = format!("s3://{}/{}", object.place.bucket, object.key);
    view! {
        {preview::shown(object, head, news)}
        <dl class="facts">
            <dt>{text::size()}</dt>
            <dd>{format::bytes(size)}{exact}</dd>
            <dt>{text::kind()}</dt><dd data-server="">{format::name(head.get("content-type"))}</dd>
            <dt>{text::changed()}</dt><dd data-server="">{changed}</dd>
            {parts}
            {sums.collect::<Vec<_>>()}
            {own.collect::<Vec<_>>()}
        </dl>
        <div class="row">
            <a class="btn" href=object.url() download=object.file_name().to_owned()>
                {icon(icon::DOWNLOAD)}{text::download()}
            </a>
            {object.id.is_none().then(|| remove(object, bucket))}
        </div>
        {parts::lines(text::address(), path)}
    }
    .into_any()
}

/// The button that deletes the object, and its question.
fn remove(object: &Version, bucket: Shown) -> Option<AnyView> {
    Session::get().may::<DeleteObjects>().then(|| {
        let (asks, failed) = (RwSignal::new(false), RwSignal::new(None));
        let (go, pulse) = (address::navigator(), bucket.pulse);
        let (key, place) = (object.key.clone(), object.place.clone());
        let dialog = move || {
            let (go, key, place) = (go.clone(), key.clone(), place.clone());
            let picked = [(false, key.clone())].into();
            let done = move |sure| {
                asks.set(false);
                if sure {
                    let (go, key, place) = (go.clone(), key.clone(), place.clone());
                    spawn_local(async move {
                        match delete::one(&place.bucket, &key, None).await {
                            Ok(()) => {
                                go(&place.object(None).link(), true);
                                pulse.now();
                            }
                            Err(why) => failed.set(Some(why)),
                        }
                    });
                }
            };
            let versioning = bucket.value.with_untracked(|it| it.as_ref().map(|it| it.versioning));
            let restorable = versioning.map(|it| it == Versioning::Enabled);
            asks.get().then(|| delete::ask(&picked, restorable, done))
        };
        view! {
            <button class="btn bad" type="button" aria-keyshortcuts="Delete"
                    on:click=move |_| asks.set(true)>
                {icon(icon::DELETE)}{text::delete()}
            </button>
            {parts::alert(failed)}
            {parts::anew(dialog)}
        }
        .into_any()
    })
}
