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
    let tries = parts::own_tries();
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
        let facts = parts::facts(vec![
            (text::address(), me.server.s3.clone()),
            (text::region(), me.server.region.clone()),
            (text::own_account_id(), me.account_number.clone()),
        ]);
        let place = me.server.clone();
        let lines = parts::anew(move || parts::connect(&place, &key, "YOUR-SECRET", &tries.get()));
        let cards = vec![
            parts::card("c7", text::try_it(), ().into_any(), parts::within("in", lines)),
            parts::card("c5", text::any_client(), ().into_any(), parts::within("in exact", facts)),
        ];
        let head = parts::head(text::signed_in_as(&me.name), text::connect_why(), more.into_any());
        Some(vec![head, parts::within("grid", cards.into_any())].into_any())
    };
    parts::anew(view)
}
