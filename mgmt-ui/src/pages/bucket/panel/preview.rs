//! What an object looks like: pictures, sound, films, and short texts, which can be edited here.
//! Nothing that an object contains runs: HTML and SVG are shown as text.

use coffer_mgmt_api::RestoreVersion;
use gloo_net::http::Method;
use leptos::prelude::*;
use leptos::task::spawn_local;

use crate::api::Failed;
use crate::kind::{self, Kind};
use crate::pages::bucket::head::{Head, Version};
use crate::session::Session;
use crate::{parts, s3, text};

/// The preview; nothing for what cannot be shown.
pub(super) fn shown(object: &Version, head: &Head, news: RwSignal<u32>) -> Option<AnyView> {
    let (url, name) = (object.url(), object.file_name().to_owned());
    let view = match kind::of(head.get("content-type"), &name, head.size()) {
        Kind::Picture => {
            view! { <img class="preview" src=url alt=text::preview() /> }.into_any()
        }
        Kind::Sound => {
            view! { <audio class="preview" src=url controls=true aria-label=text::preview()></audio> }.into_any()
        }
        Kind::Film => {
            view! { <video class="preview" src=url controls=true aria-label=text::preview()></video> }.into_any()
        }
        Kind::Text => written(object, head, news),
        Kind::Other => return None,
    };
    Some(view)
}

/// Whether the bytes can be changed here. What is compressed would come back different.
fn may_edit(object: &Version, head: &Head) -> bool {
    let is_plain = head.get("content-encoding").is_empty() && object.id.is_none();
    // Whoever may put objects may restore old ones.
    is_plain && Session::get().may::<RestoreVersion>()
}

async fn load(url: String, read: RwSignal<Option<String>>, failed: RwSignal<Option<Failed>>) {
    match s3::call(Method::GET, &url, &[], "").await {
        // `text()` would drop a byte order mark.
        Ok(answer) => {
            let bytes = answer.binary().await.ok();
            read.set(bytes.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()));
        }
        Err(why) => failed.set(Some(why)),
    }
}

fn written(object: &Version, head: &Head, news: RwSignal<u32>) -> AnyView {
    let (read, failed) = (RwSignal::new(None::<String>), RwSignal::new(None::<Failed>));
    let (edits, works) = (RwSignal::new(false), RwSignal::new(false));
    let (url, headers) = (object.url(), head.kept());
    let tag = head.get("etag").to_owned();
    spawn_local(load(url.clone(), read, failed));
    let may_edit = may_edit(object, head);
    let save = move |_| {
        let (url, mut headers) = (url.clone(), headers.clone());
        headers.push(("if-match".to_owned(), tag.clone()));
        spawn_local(async move {
            works.set(true);
            let body = read.get_untracked().unwrap_or_default();
            match s3::call(Method::PUT, &url, &headers, &body).await {
                // The editor stays until the object is read again: the next edit needs its new tag.
                Ok(_) => return news.update(|news| *news += 1),
                Err(why) if why.status() == 412 => {
                    failed.set(Some(Failed::told(text::changed_meanwhile())));
                }
                Err(why) => failed.set(Some(why)),
            }
            works.set(false);
        });
    };
    let view = move || {
        let written = read.get_untracked().unwrap_or_default();
        let may = may_edit && kind::is_text(&written);
        if edits.get() {
            let save = save.clone();
            let crlf = written.contains('\r');
            let typed = move |event| {
                read.set(Some(kind::with_line_ends(&event_target_value(&event), crlf)));
            };
            return view! {
                <textarea class="preview" aria-label=text::edit() spellcheck="false"
                    prop:value=written on:input=typed></textarea>
                <div class="row">
                    <button class="btn main" type="button" disabled=move || works.get()
                        on:click=save>{text::save()}</button>
                    <button class="btn" type="button" on:click=move |_| {
                        edits.set(false);
                        news.update(|news| *news += 1);
                    }>{text::cancel()}</button>
                </div>
            }
            .into_any();
        }
        view! {
            <pre class="preview" tabindex="0" data-server="">{written}</pre>
            {may.then(|| view! {
                <button class="btn" type="button" on:click=move |_| edits.set(true)>
                    {text::edit()}
                </button>
            })}
        }
        .into_any()
    };
    let there = Memo::new(move |_| read.with(Option::is_some));
    view! { {parts::alert(failed)}{parts::anew(move || there.get().then(|| view.clone()))} }
        .into_any()
}
