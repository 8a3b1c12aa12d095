//! Access keys: who has which, and what each of them may do.

mod acts;
mod change;
mod credentials;
mod ends;
mod new;
mod rotate;
mod secret;
mod table;
mod tokens;

use std::rc::Rc;

use coffer_mgmt_api::{CreateAccessKey, ListAccessKeys};
use coffer_types::UserName;
use leptos::prelude::*;

pub(crate) use acts::Acts;
pub(crate) use credentials::{Credentials, Usage};
pub(crate) use rotate::Overlap;
pub(crate) use secret::Secret;
pub(crate) use table::{PATH, table};

use crate::address::{self, Address};
use crate::session::Session;
use crate::{live, parts, text};
use acts::Open;

/// The address of the form for a new key.
pub(crate) fn path_of_new() -> String {
    address::of_new(PATH)
}

/// The page.
pub(crate) fn page() -> AnyView {
    let address = Address::get();
    let shows_tokens = Memo::new(move |_| address.value("tab").as_deref() == Some("tokens"));
    // Secrets stay while the tab changes.
    let (secret, created) = (Secret::new(), RwSignal::new(Vec::new()));
    parts::anew(move || {
        let shows_tokens = shows_tokens.get();
        let to = address::to(PATH, &[("tab", "tokens")]);
        let tabs = vec![
            parts::Tab {
                to: PATH.to_owned(),
                label: text::bearer_keys_tab(),
                is_current: !shows_tokens,
            },
            parts::Tab { to, label: text::bearer_tokens(), is_current: shows_tokens },
        ];
        let tabs = parts::tabs(text::access_keys(), tabs);
        untrack(|| {
            if shows_tokens {
                tokens::page(address, tabs, created)
            } else {
                keys(address, tabs, secret)
            }
        })
    })
}

fn keys(address: Address, tabs: AnyView, secret: Secret) -> AnyView {
    let user = move || address.value("user").and_then(|user| UserName::parse(&user).ok());
    let question = move || ListAccessKeys { user: user(), after: address.value("after") };
    let live = live::follow::<ListAccessKeys>(move || ((), question()));
    let acts = Acts::new(live.pulse);
    let may = Session::get().may::<CreateAccessKey>();
    let button = move || {
        may.then(|| {
            view! { <a class="btn main" href=address.with("new", "yes")>{text::new_key()}</a> }
        })
    };
    let only = move || {
        user().map(|user| {
            view! {
                <header><span class="sub">
                    {text::keys_of(user)}" "<a href=PATH>{text::show_all()}</a>
                </span></header>
            }
        })
    };
    let creates = Memo::new(move |_| address.value("new").is_some());
    let go = address::navigator();
    let form = move || {
        let (go, back) = (go.clone(), untrack(|| address.with("new", "")));
        let close = move || {
            live.pulse.now();
            go(&back, true);
        };
        creates.get().then(|| new::sheet(untrack(user), secret, Rc::new(close)))
    };
    let beside = (parts::age(live), parts::anew(button)).into_any();
    let shown = move |keys| table(keys, untrack(user).as_ref(), acts);
    view! {
        {parts::head(text::access_keys(), text::keys_why(), beside)}
        {tabs}
        {parts::alert(acts.failed)}
        {secret.view()}
        <section class="card">{parts::anew(only)}{parts::loaded(live, shown)}</section>
        {parts::anew(form)}
        {parts::anew(move || acts.open.get().map(|open| match open {
            Open::Change(key) => change::sheet(acts, key),
            Open::Rotate(key) => rotate::sheet(acts, &key, secret),
            Open::Delete(key) => change::delete(acts, &key),
        }))}
    }
    .into_any()
}
