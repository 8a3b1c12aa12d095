//! Starts uploads into the open folder.

use leptos::ev;
use leptos::prelude::*;
use leptos::task::spawn_local;
use web_sys::{DragEvent, HtmlInputElement};

use super::Place;
use crate::icon::{self, icon};
use crate::uploads::{self, Picked, Uploads};
use crate::{parts, text};

/// The upload buttons. While they are on the page, dropped and pasted files are uploaded too.
pub(super) fn buttons(place: Memo<Place>) -> AnyView {
    let uploads: Uploads = expect_context();
    let begin = move |picked: Picked| {
        let place = place.get_untracked();
        uploads.begin(place.bucket, &place.prefix, picked);
    };
    let chosen = move |event: ev::Event| {
        let input: HtmlInputElement = event_target(&event);
        begin(uploads::chosen(input.files()));
        // So that the same file can be chosen again.
        input.set_value("");
    };
    let over = RwSignal::new(false);
    let dragged = window_event_listener(ev::dragover, move |event: DragEvent| {
        if has_files(&event) {
            event.prevent_default();
            over.set(true);
        }
    });
    let left = window_event_listener(ev::dragleave, move |event: DragEvent| {
        // The related target is missing only when the pointer leaves the window.
        if event.related_target().is_none() {
            over.set(false);
        }
    });
    let drop = window_event_listener(ev::drop, move |event: DragEvent| {
        over.set(false);
        if let Some(transfer) = event.data_transfer().filter(|_| has_files(&event)) {
            event.prevent_default();
            // Reading a large folder takes a while, in which the user may open another page.
            let (Place { bucket, prefix, .. }, picked) =
                (place.get_untracked(), uploads::dropped(&transfer));
            spawn_local(async move { uploads.begin(bucket, &prefix, picked.await) });
        }
    });
    let paste = window_event_listener(ev::paste, move |event| {
        begin(uploads::chosen(event.clipboard_data().and_then(|data| data.files())));
    });
    on_cleanup(move || {
        dragged.remove();
        left.remove();
        drop.remove();
        paste.remove();
    });
    view! {
        <label class="btn">
            {text::upload_folder()}
            <input class="sr" type="file" multiple=true prop:webkitdirectory=true
                on:change=chosen />
        </label>
        <label class="btn main">
            {icon(icon::UPLOAD)}{text::upload()}
            <input class="sr" type="file" multiple=true aria-keyshortcuts="u" on:change=chosen />
        </label>
        {parts::anew(move || over.get().then(|| view! { <p class="drop">{text::drop_here()}</p> }))}
    }
    .into_any()
}

/// Whether files are dragged, rather than text or a link.
fn has_files(event: &DragEvent) -> bool {
    event.data_transfer().is_some_and(|transfer| transfer.types().includes(&"Files".into(), 0))
}
