//! What a page about the server leads with: a few figures, and alerts that fold their details away.

use leptos::prelude::*;

use super::words;
use crate::text;

/// One figure with its label, and a line below it.
pub(crate) fn figure(label: String, value: impl IntoAny, below: String) -> AnyView {
    erased_figure(label, value.into_any(), below)
}

fn erased_figure(label: String, value: AnyView, below: String) -> AnyView {
    let name = label.clone();
    view! {
        <div class="figure" role="group" aria-label=name>
            <p class="sub">{label}</p>
            <p class="value" data-server="">{value}</p>
            <p class="sub" data-server="">{below}</p>
        </div>
    }
    .into_any()
}

/// A row of figures.
pub(crate) fn figures(figures: Vec<AnyView>) -> AnyView {
    view! { <div class="figures">{figures}</div> }.into_any()
}

/// Content that is shown on request.
pub(crate) fn folded(label: String, inside: AnyView) -> AnyView {
    view! { <details class="folded"><summary>{label}</summary>{inside}</details> }.into_any()
}

/// The server's own sentences about something that the page has summed up.
pub(crate) fn folded_messages(messages: &[String]) -> Option<AnyView> {
    let items: Vec<_> =
        messages.iter().map(|it| view! { <li>{words(it)}</li> }.into_any()).collect();
    (!items.is_empty()).then(|| folded(text::more_details(), view! { <ul>{items}</ul> }.into_any()))
}
