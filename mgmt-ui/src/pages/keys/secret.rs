//! A new key with its secret. The server does not show it again.

use std::rc::Rc;

use coffer_mgmt_api::{BucketGrant, CreateAccessKey, NewAccessKey};
use leptos::html;
use leptos::prelude::*;

use super::ends::Ends;
use crate::parts::{self, Field, Sending, Sheet};
use crate::session::Session;
use crate::{api, text};

/// What was created.
#[derive(Clone)]
pub(super) struct Made {
    /// The key.
    key: NewAccessKey,
    /// Lines that try what it may do; `None` if it is for package tools, which take a token.
    tries: Option<String>,
}

/// The secret of a new key is only here: whoever leaves the page has seen it for the last time.
#[derive(Clone, Copy)]
pub(crate) struct Secret(pub(super) RwSignal<Option<Made>>);

impl Secret {
    /// There is none yet.
    pub(crate) fn new() -> Self {
        Self(RwSignal::new(None))
    }

    /// Shows a key for S3 clients. `grants` are what it may do, if that is known.
    pub(crate) fn show(self, key: NewAccessKey, grants: &[BucketGrant]) {
        self.0.set(Some(Made { key, tries: Some(tries(grants)) }));
    }

    /// Its card, while there is one.
    pub(crate) fn view(self) -> AnyView {
        parts::anew(move || self.0.get().map(|made| card(&made, self)))
    }

    /// The form for a key with this policy, which has to end. `close` takes it off the page.
    pub(crate) fn sheet(self, about: String, policy: String, close: Close) -> AnyView {
        self.titled_sheet(text::package_key(), text::package_key_why(), about, policy, close)
    }

    /// The same with another title and explanation.
    pub(crate) fn titled_sheet(
        self,
        title: String,
        why: String,
        about: String,
        policy: String,
        close: Close,
    ) -> AnyView {
        let (ends, sending) = (Ends::soon(), Sending::new());
        let inside = vec![parts::alert(sending.failed), why.into_any(), ends.view()];
        let sheet = Sheet { title, inside: inside.into_any(), does: text::create() };
        let done = Rc::clone(&close);
        let send = move || {
            let (about, policy) = (about.clone(), Some(policy.clone()));
            let create = CreateAccessKey {
                user: None,
                about,
                ends: ends.get(),
                policy,
                ..Default::default()
            };
            self.create(create, None, sending, Vec::new(), Rc::clone(&done));
        };
        parts::sheet(sheet, sending.works, send, move || close())
    }

    /// Sends a form, and closes it when the key is there.
    pub(super) fn create(
        self,
        create: CreateAccessKey,
        tries: Option<String>,
        sending: Sending,
        fields: Vec<(&'static str, Field)>,
        close: Close,
    ) {
        sending.send(async move { api::call(&(), &create).await }, fields, move |key| {
            self.0.set(Some(Made { key, tries }));
            close();
        });
    }
}

/// Shell commands that try the first grant.
pub(super) fn tries(grants: &[BucketGrant]) -> String {
    match grants.first() {
        Some(first) => {
            parts::tries(&format!("{}/{}", first.bucket, first.prefix), first.write, first.list)
        }
        None => parts::tries("YOUR-BUCKET/", true, true),
    }
}

/// What takes a form off the page.
pub(super) type Close = Rc<dyn Fn()>;

fn card(made: &Made, secret: Secret) -> AnyView {
    let Made { key: NewAccessKey { access_key, secret_key, .. }, tries } = made;
    let (key, secret_key) = (access_key.as_str(), secret_key.expose());
    let token = tries.is_none().then(|| parts::lines(text::token(), format!("{key}:{secret_key}")));
    let tries = tries.as_deref().unwrap_or_default();
    let place = Session::get().me.with_untracked(|me| me.as_ref().map(|me| me.server.clone()));
    let lines = place.map(|place| parts::connect(&place, key, secret_key, tries));
    let element = NodeRef::<html::Section>::new();
    element.on_load(|element| {
        let _ = element.focus();
    });
    view! {
        <section class="card" aria-label=text::your_key() tabindex="-1" node_ref=element>
            <header><h2>{text::your_key()}</h2></header>
            <div class="in parts">
                <p class="sub">{text::your_key_why()}</p>
                {token}
                {lines}
                {parts::button("btn main go", text::saved_it(), move || secret.0.set(None))}
            </div>
        </section>
    }
    .into_any()
}
