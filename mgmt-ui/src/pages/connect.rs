//! How to use the store from a shell.

use coffer_mgmt_api::{CreateAccessKey, PersonKind};
use leptos::prelude::*;

use crate::pages::keys;
use crate::parts;
use crate::session::Session;
use crate::text;

/// The path of this page.
pub(crate) const PATH: &str = "/connect";

/// The page.
pub(crate) fn page() -> AnyView {
    let session = Session::get();
    let view = move || {
        let me = session.me.get()?;
        let key = match me.kind {
            PersonKind::AccessKey => me.name.clone(),
            PersonKind::User => "YOUR-ACCESS-KEY".to_owned(),
        };
        let more = if me.first {
            Some(("/welcome".to_owned(), text::new_user_and_key()))
        } else {
            session.may::<CreateAccessKey>().then(|| (keys::path_of_new(), text::new_key()))
        };
        let more = more.map(|(to, label)| view! { <a class="btn" href=to>{label}</a> });
        let tries = parts::tries("YOUR-BUCKET/", true, true);
        let facts = [
            (text::address(), me.server.s3.clone()),
            (text::region(), me.server.region.clone()),
            (text::account(), me.account.to_string()),
        ];
        let facts = facts.map(|(name, value)| {
            view! { <dt>{name}</dt><dd class="mono" data-server="">{value}</dd> }
        });
        Some(view! {
            <div class="head">
                <div class="grow">
                    <h1>{text::signed_in_as(&me.name)}</h1>
                    <p class="sub">{text::connect_why()}</p>
                </div>
                {more}
            </div>
            <div class="grid">
                <section class="card c7">
                    <header><h2>{text::try_it()}</h2></header>
                    <div class="in">
                        {parts::connect(&me.server, &key, "YOUR-SECRET", &tries)}
                    </div>
                </section>
                <section class="card c5">
                    <header><h2>{text::any_client()}</h2></header>
                    <div class="in"><dl class="facts">{Vec::from(facts)}</dl></div>
                </section>
            </div>
        })
    };
    parts::anew(view)
}
