//! A new key with its secret. The server does not show it again.

use std::rc::Rc;

use coffer_mgmt_api::CreateAccessKey;
use leptos::html;
use leptos::prelude::*;

use super::credentials::{Credentials, Usage};
use super::ends::Ends;
use crate::parts::{self, Field, Sending, Sheet};
use crate::{api, text};

/// The new keys whose secrets are on the page. Each stays until it is dismissed.
#[derive(Clone, Copy)]
pub(crate) struct Secret(RwSignal<Vec<Shown>>);

#[derive(Clone)]
struct Shown {
    /// What tells it from the others: its owner or description. It may be empty.
    label: String,
    credentials: Credentials,
}

impl Secret {
    /// There is none yet.
    pub(crate) fn new() -> Self {
        Self(RwSignal::new(Vec::new()))
    }

    /// Adds a new key.
    pub(crate) fn show(self, label: String, credentials: Credentials) {
        self.0.update(|all| all.push(Shown { label, credentials }));
    }

    /// A card for each key.
    pub(crate) fn view(self) -> AnyView {
        parts::anew(move || self.0.get().iter().map(|it| card(it, self)).collect::<Vec<_>>())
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
            self.create(create, Usage::Packages, sending, Vec::new(), Rc::clone(&done));
        };
        parts::sheet(sheet, sending.works, send, move || close())
    }

    /// Sends a form, and closes it when the key is there.
    pub(super) fn create(
        self,
        create: CreateAccessKey,
        usage: Usage,
        sending: Sending,
        fields: Vec<(&'static str, Field)>,
        close: Close,
    ) {
        let expires_at = create.ends;
        let label = create.user.as_ref().map_or_else(|| create.about.clone(), ToString::to_string);
        sending.send(async move { api::call(&(), &create).await }, fields, move |key| {
            self.show(label, Credentials { key, expires_at, usage });
            close();
        });
    }
}

/// What takes a form off the page.
pub(super) type Close = Rc<dyn Fn()>;

fn card(Shown { label, credentials }: &Shown, secret: Secret) -> AnyView {
    let id = credentials.key.access_key;
    let dismiss =
        move || secret.0.update(|all| all.retain(|it| it.credentials.key.access_key != id));
    let label =
        (!label.is_empty()).then(|| parts::facts(vec![(text::key_is_for(), label.clone())]));
    let element = NodeRef::<html::Section>::new();
    element.on_load(|element| {
        let _ = element.focus();
    });
    view! {
        <section class="card" aria-label=text::your_key() tabindex="-1" node_ref=element>
            <header><h2>{text::your_key()}</h2></header>
            <div class="in parts">
                {label}
                <p class="sub">{text::your_key_why()}</p>
                {credentials.view()}
                <div class="row">
                    {parts::button("btn main", text::saved_it(), dismiss)}
                    {credentials.download_button()}
                </div>
            </div>
        </section>
    }
    .into_any()
}
