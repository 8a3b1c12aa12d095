//! Sentences of the server. They are data: they are shown as they come, not from our table of
//! texts, and stand in elements with `data-server`.

use leptos::prelude::*;

use super::anew;
use super::flags::{with_command_labels, with_labels};
use crate::api::Failed;
use crate::format;
use crate::icon::{self, icon};

/// A sentence of the server, with its commands set as such.
pub(crate) fn words(text: &str) -> AnyView {
    let sentence = format::sentence(&with_command_labels(&format::without_bidi(text)));
    let pieces = format::pieces(&sentence).into_iter().map(|(command, piece)| {
        if command {
            view! { <code>{piece}</code> }.into_any()
        } else {
            with_labels(&piece).into_any()
        }
    });
    view! { <span data-server="">{pieces.collect::<Vec<_>>()}</span> }.into_any()
}

/// What went wrong, and what to do about it. Screen readers say it at once.
pub(crate) fn alert(failed: RwSignal<Option<Failed>>) -> AnyView {
    let show = |failed: Failed| {
        let (what, hint) = failed.words();
        let hint = hint.map(|hint| view! { <p class="sub">{words(&hint)}</p> });
        view! {
            <div class="alert" role="alert">
                {icon(icon::BAD)}
                <div><p>{words(&what)}</p>{hint}</div>
            </div>
        }
    };
    anew(move || failed.get().map(show))
}
