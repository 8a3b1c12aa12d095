//! An address that no page has.

use leptos::prelude::*;

use crate::{parts, text};

/// The page.
pub(crate) fn page() -> AnyView {
    view! {
        {parts::head(text::not_found(), text::not_found_why(), ().into_any())}
        <a class="btn go" href="/">{text::to_the_first_page()}</a>
    }
    .into_any()
}
