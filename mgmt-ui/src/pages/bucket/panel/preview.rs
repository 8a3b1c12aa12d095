//! The preview of an object, or the comparison of two of its versions.
//!
//! Nothing in an object can run in the console: HTML and SVG are shown as text, and the server
//! sends media and PDFs with a sandbox policy.

use coffer_mgmt_api::{GetObjectDetails, ListArchive, ObjectDetails};
use leptos::prelude::*;

use super::editor::{self, Edit};
use super::{Panel, Target, content, note, table};
use crate::api::{self, Failed};
use crate::encoding::Decoded;
use crate::kind::{self, Kind, Syntax};
use crate::pages::bucket::permissions::WRITE;
use crate::pages::controls::{disabled_button, load_once};
use crate::{browser, markdown, parts, tabular, text};

type Editing = RwSignal<Option<Edit>>;

/// The preview, with the link that switches between the side panel and the full width.
pub(super) fn view(panel: Panel) -> AnyView {
    let editing = Editing::new(None);
    let compare = Memo::new(move |_| panel.page.place.with(|place| place.compare.clone()));
    // The editor does not track the object, so a change by another user cannot discard an edit.
    let inside = move || {
        if let Some(edit) = editing.get() {
            return Some(untrack(|| editor::view(panel, edit, move || _ = editing.try_set(None))));
        }
        if panel.needs_customer_key() {
            return Some(note(text::encryption_customer_about()));
        }
        let (details, compare) = (panel.details.get(), compare.get());
        untrack(|| match compare {
            Some(other) => Some(comparison(panel, details?, other)),
            None => of(panel, details?, editing),
        })
    };
    let is_full = Memo::new(move |_| panel.page.place.with(|place| place.preview));
    let resize = panel.link(|place| {
        place.preview = !place.preview;
        place.compare = None;
    });
    let label =
        move || if is_full.get() { text::preview_collapse() } else { text::preview_expand() };
    view! {
        <section class="viewer" aria-label=text::preview_title()>
            {parts::anew(inside)}
            <a class="resize" href=resize>{label}</a>
        </section>
    }
    .into_any()
}

/// The kind of the object that is open.
pub(super) fn kind_of(target: &Target, details: &ObjectDetails) -> Kind {
    let content_type = details.headers.get("content-type").map_or("", String::as_str);
    kind::of(content_type, target.file_name())
}

fn of(panel: Panel, details: ObjectDetails, editing: Editing) -> Option<AnyView> {
    let target = panel.target.get_value();
    Some(match kind_of(&target, &details) {
        kind @ (Kind::Image | Kind::Audio | Kind::Video) => {
            // The server ignores the parameter. It keeps the browser from reusing a replaced image.
            media(kind, target.url(&[("x-etag", &details.etag)]))
        }
        Kind::Pdf => {
            let url = target.url(&[("response-content-type", "application/pdf")]);
            view! { <iframe class="preview" src=url title=text::preview_title()></iframe> }
                .into_any()
        }
        Kind::Archive => {
            let request = ListArchive { key: target.key, version_id: target.version };
            load_once(async move { api::call(&target.bucket, &request).await }, table::archive)
        }
        Kind::Text(syntax) => text_preview(panel, details, syntax, editing),
        Kind::Other if details.size == 0 => return None,
        Kind::Other => {
            let as_text = RwSignal::new(false);
            parts::anew(move || {
                if as_text.get() {
                    return untrack(|| {
                        text_preview(panel, details.clone(), Syntax::Plain, editing)
                    });
                }
                let button =
                    parts::button("link", text::preview_as_text(), move || as_text.set(true));
                view! { <p class="sub">{text::preview_none()}" "{button}</p> }.into_any()
            })
        }
    })
}

fn media(kind: Kind, url: String) -> AnyView {
    let failed = RwSignal::new(false);
    parts::anew(move || {
        let (url, label, fail) = (url.clone(), text::preview_title(), move |_| failed.set(true));
        match kind {
            _ if failed.get() => note(text::preview_unsupported()),
            Kind::Audio => view! {
                <audio class="preview" src=url controls=true preload="metadata" aria-label=label
                    on:error=fail></audio>
            }
            .into_any(),
            Kind::Video => view! {
                <video class="preview" src=url controls=true preload="metadata" aria-label=label
                    on:error=fail></video>
            }
            .into_any(),
            // Dropping the image on this page would upload it again.
            _ => {
                view! { <img class="preview" src=url alt=label draggable="false" on:error=fail /> }
                    .into_any()
            }
        }
    })
}

fn text_preview(panel: Panel, details: ObjectDetails, syntax: Syntax, editing: Editing) -> AnyView {
    let request = content::read(panel.target.get_value(), details.clone());
    load_once(request, move |decoded| {
        let Some(Decoded { text, truncated, guessed, layout }) = decoded else {
            return note(text::preview_binary());
        };
        let edit = panel.is_current().then(|| match layout {
            None => disabled_button("link", text::preview_edit(), text::preview_read_only()),
            Some(layout) => {
                let edit = Edit { details: details.clone(), text: text.clone(), layout };
                let start = move || editing.set(Some(edit.clone()));
                panel.page.button("link", text::preview_edit(), &[WRITE], start)
            }
        });
        let source = RwSignal::new(false);
        let toggle =
            (syntax != Syntax::Plain).then(|| parts::checkbox(text::preview_source(), source));
        let shown =
            move || rendered(&text, if source.get() { Syntax::Plain } else { syntax }, truncated);
        view! {
            {parts::anew(shown)}
            {truncated.then(|| note(text::preview_truncated()))}
            {guessed.then(|| note(text::preview_guessed_encoding()))}
            <div class="row">{toggle}{edit}</div>
        }
        .into_any()
    })
}

fn rendered(text: &str, syntax: Syntax, truncated: bool) -> AnyView {
    let plain = || {
        view! { <pre class="preview" tabindex="0" data-server="">{text.to_owned()}</pre> }
            .into_any()
    };
    match syntax {
        _ if text.trim().is_empty() => note(text::preview_empty()),
        Syntax::Plain => plain(),
        Syntax::Delimited => table::view(tabular::delimited(text)),
        Syntax::Json => match tabular::json(text) {
            Ok(table) => table::view(table),
            // The start of a JSON document is not JSON, which says nothing about the object.
            Err(_) if truncated => plain(),
            Err(invalid) => (note(text::preview_invalid_json(invalid.line)), plain()).into_any(),
        },
        Syntax::Markdown => {
            let shown = markdown::excerpt(text);
            view! {
                <div class="preview framed" tabindex="0">{parts::markdown(shown)}</div>
                {(shown.len() < text.len()).then(|| note(text::preview_excerpt()))}
            }
            .into_any()
        }
    }
}

/// A diff between the open version and another one, from the older to the newer.
fn comparison(panel: Panel, details: ObjectDetails, other_version: String) -> AnyView {
    let target = panel.target.get_value();
    let request = async move {
        let other = Target { version: Some(other_version), ..target.clone() };
        let request =
            GetObjectDetails { key: other.key.clone(), version_id: other.version.clone() };
        let other_details = api::call(&other.bucket, &request).await?;
        let mut sides = [(other, other_details), (target, details)];
        if !sides.is_sorted_by_key(|(_, details)| (details.latest, details.modified_at)) {
            sides.swap(0, 1);
        }
        let [old, new] = sides;
        let title = text::version_comparison(
            browser::local(old.1.modified_at),
            browser::local(new.1.modified_at),
        );
        match (content::read(old.0, old.1).await?, content::read(new.0, new.1).await?) {
            (Some(old), Some(new)) => Ok(Comparison { title, old, new }),
            _ => Err(Failed::told(text::version_compare_binary())),
        }
    };
    load_once(request, |Comparison { title, old, new }| {
        let truncated = (old.truncated || new.truncated).then(|| note(text::preview_truncated()));
        view! { <p>{title}</p>{parts::diff::view(&old.text, &new.text)}{truncated} }.into_any()
    })
}

#[derive(Clone)]
struct Comparison {
    title: String,
    old: Decoded,
    new: Decoded,
}
