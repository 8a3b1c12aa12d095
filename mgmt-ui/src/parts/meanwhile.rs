//! What somebody else made of something while it was being changed here.

use leptos::prelude::*;

use super::table::facts;
use crate::text;

/// Says what it is now. What was chosen here stays, and replaces it if it is saved again.
pub(crate) fn meanwhile(now: Vec<(String, String)>) -> AnyView {
    meanwhile_view(facts(now))
}

/// The same for any view of the current state.
pub(crate) fn meanwhile_view(now: AnyView) -> AnyView {
    view! {
        <section class="now" aria-label=text::now_it_is()>
            <h3>{text::now_it_is()}</h3>
            {now}
            <p class="sub">{text::save_again()}</p>
        </section>
    }
    .into_any()
}
