//! Policies: the built-in ones, those of the account, and the simulator.

mod history;
mod new;
pub(crate) mod one;
mod table;
mod trial;

use coffer_mgmt_api::{CreatePolicy, ListPolicies, TryAccess};
use coffer_types::PolicyName;
use leptos::prelude::*;

pub(crate) use table::{PATH, path_of, table};

use crate::address::{self, Address};
use crate::session::Session;
use crate::{live, parts, text};

/// The page.
pub(crate) fn page() -> AnyView {
    let address = Address::get();
    let creates = Memo::new(move |_| address.value("new").is_some());
    let copy = move || PolicyName::parse(&address.value("copy")?).ok();
    parts::anew(move || if creates.get() { untrack(|| new::page(copy())) } else { untrack(list) })
}

fn list() -> AnyView {
    let session = Session::get();
    let live = live::watch::<ListPolicies>();
    let number = session.me.with_untracked(|me| me.as_ref().map(|me| me.account_number.clone()));
    let button = session.may::<CreatePolicy>().then(|| {
        view! { <a class="btn main" href=address::of_new(PATH)>{text::new_policy()}</a> }
    });
    let about = number.map(text::account_number).unwrap_or_default();
    view! {
        {parts::head(text::policies(), about, (parts::age(live), button).into_any())}
        <div class="split">
            <section class="card">{parts::loaded(live, table)}</section>
            {session.may::<TryAccess>().then(trial::card)}
        </div>
    }
    .into_any()
}
