//! Policies: the ready ones, those of the account, and trying what they decide.

mod new;
pub(crate) mod one;
mod table;
mod trial;

use coffer_mgmt_api::{CreatePolicy, ListPolicies, TryAccess};
use leptos::prelude::*;

pub(crate) use table::{PATH, table};

use crate::session::Session;
use crate::{live, parts, policy, text};

/// The page.
pub(crate) fn page() -> AnyView {
    let session = Session::get();
    let live = live::watch::<ListPolicies>();
    let writes = RwSignal::new(None::<String>);
    let number = session.me.with_untracked(|me| me.as_ref().map(|me| me.account_number.clone()));
    let button = session.may::<CreatePolicy>().then(|| {
        parts::button("btn main", text::new_policy(), move || writes.set(Some(policy::example())))
    });
    let about = number.map(text::account_number).unwrap_or_default();
    view! {
        {parts::head(text::policies(), about, (parts::age(live), button).into_any())}
        <div class="split">
            <section class="card">{parts::loaded(live, table)}</section>
            {session.may::<TryAccess>().then(trial::card)}
        </div>
        {parts::anew(move || writes.get().map(|text| new::sheet(text, writes)))}
    }
    .into_any()
}
