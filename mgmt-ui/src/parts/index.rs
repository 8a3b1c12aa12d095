//! A long page in groups, with an index beside them.

use leptos::ev;
use leptos::prelude::*;

use crate::{browser, text};

/// A part of such a page.
pub(crate) struct Group {
    pub(crate) title: String,
    /// What it contains, for the index.
    pub(crate) summary: String,
    pub(crate) content: AnyView,
}

pub(crate) fn indexed(groups: Vec<Group>) -> AnyView {
    let mut links = Vec::new();
    let mut sections = Vec::new();
    for (number, Group { title, summary, content }) in groups.into_iter().enumerate() {
        let id = format!("group-{number}");
        let link = jump_link("", &id, title.clone());
        links.push(view! { <li data-summary=summary>{link}</li> }.into_any());
        sections.push(
            view! { <h2 id=id tabindex="-1">{title}</h2><div class="card">{content}</div> }
                .into_any(),
        );
    }
    view! {
        <div class="indexed">
            <nav aria-label=text::manual_on_this_page()><ul>{links}</ul></nav>
            <div>{sections}</div>
        </div>
    }
    .into_any()
}

/// A link that moves the focus within the page. It adds no history entry, which the console would
/// take for leaving the page.
pub(crate) fn jump_link(class: &'static str, id: &str, label: String) -> AnyView {
    let selector = format!("#{id}");
    let href = selector.clone();
    let jump = move |event: ev::MouseEvent| {
        event.prevent_default();
        if let Some(target) = browser::find(&selector) {
            let _ = target.focus();
            target.scroll_into_view();
        }
    };
    view! { <a class=class href=href on:click=jump>{label}</a> }.into_any()
}
