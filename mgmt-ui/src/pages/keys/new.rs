//! The dialog for a new access key: its owner, permissions and expiry.

use coffer_mgmt_api::{CreateAccessKey, ListUsers};
use coffer_types::UserName;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::credentials::Usage;
use super::ends::Ends;
use super::secret::{Close, Secret};
use crate::parts::{self, Field, GrantsForm, Input, Sending, Sheet};
use crate::session::Session;
use crate::{api, text};

/// The position of "Specific buckets" in the list of permissions.
const LIMITED: usize = 1;

#[derive(Clone, Copy)]
struct Form {
    owner: Field,
    description: Field,
    permissions: RwSignal<usize>,
    grants: GrantsForm,
}

/// The form, with `owner` filled in. `secret` gets the new key.
pub(super) fn sheet(owner: Option<UserName>, secret: Secret, close: Close) -> AnyView {
    let form = Form {
        owner: Field::new(),
        description: Field::new(),
        permissions: RwSignal::new(0),
        grants: GrantsForm::new(Vec::new()),
    };
    form.owner.value.set(owner.map(|name| name.to_string()).unwrap_or_default());
    let (ends, sending) = (Ends::new(None), Sending::new());
    let permissions = vec![text::same_as_owner(), text::specific_buckets()];
    let description = Input {
        help: text::such_as_backups(),
        optional: true,
        first: true,
        ..Input::new("key-about", text::iam_description())
    };
    let grants = move || (form.permissions.get() == LIMITED).then(|| form.grants.view());
    let inside = view! {
        {parts::alert(sending.failed)}
        {parts::field(form.description, description)}
        {form.owner_field()}
        {parts::choose("key-limit", text::permissions(), permissions, form.permissions)}
        {parts::anew(grants)}
        {ends.view()}
    };
    let sheet = Sheet { title: text::new_key(), inside: inside.into_any(), does: text::create() };
    let done = close.clone();
    let send = move || {
        if let Some(create) = form.read(&ends) {
            let fields = vec![
                ("user", form.owner),
                ("about", form.description),
                ("grants", form.grants.field),
            ];
            let is_own = create.user.is_none() && create.grants.is_empty();
            let usage = if is_own { Usage::Own } else { Usage::Grants(create.grants.clone()) };
            secret.create(create, usage, sending, fields, done.clone());
        }
    };
    parts::sheet(sheet, sending.works, send, move || close())
}

impl Form {
    /// Only for callers who may list users.
    fn owner_field(self) -> Option<AnyView> {
        Session::get().may::<ListUsers>().then(|| {
            let names = RwSignal::new(Vec::new());
            spawn_local(async move {
                if let Ok(page) = api::call(&(), &ListUsers::default()).await {
                    names.set(page.users.iter().map(|user| user.name.to_string()).collect());
                }
            });
            let input = Input {
                help: text::empty_for_yours(),
                optional: true,
                among: Some(names),
                ..Input::new("key-user", text::key_owner())
            };
            parts::field(self.owner, input)
        })
    }

    /// The request; `None` if a field is invalid.
    fn read(self, ends: &Ends) -> Option<CreateAccessKey> {
        let user = match self.owner.trimmed().as_str() {
            "" => None,
            _ => Some(self.owner.read(UserName::parse)?),
        };
        let mut grants = Vec::new();
        if self.permissions.get_untracked() == LIMITED {
            grants = self.grants.read()?;
            // Without grants the key would have all permissions of its owner.
            if grants.is_empty() {
                self.grants.field.wrong.set(Some(text::grant_required()));
                return None;
            }
        }
        let about = self.description.trimmed();
        Some(CreateAccessKey {
            user,
            about,
            ends: ends.get(),
            grants,
            ..CreateAccessKey::default()
        })
    }
}
