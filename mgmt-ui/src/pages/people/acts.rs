//! What the buttons of the page do: each opens something above it.

use std::collections::BTreeSet;

use coffer_mgmt_api::{Endpoint, Group, Role, User};
use coffer_types::UserName;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::choices::Choices;
use crate::api::{self, Failed, Question};
use crate::pages::keys::Secret;
use crate::session::Session;
use crate::text;

/// What happens to the selected users.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Membership {
    Add,
    Remove,
}

/// What is open above the page.
#[derive(Clone)]
pub(super) enum Open {
    /// The form for a new user.
    NewUser(Choices),
    /// The form for this user.
    ChangeUser(User, Choices),
    /// The form for a new password.
    Password(UserName),
    /// The question about removing this user's second factor.
    ResetTotp(UserName),
    /// The question about deleting this user.
    DeleteUser(User),
    /// The question about disabling or enabling this user.
    SwitchUser(User),
    /// The form that changes the groups of the selected users.
    Members(Membership, Choices),
    /// The form for importing a file.
    Import,
    /// The form for importing MinIO's export.
    ImportMinio,
    /// The form for a new group.
    NewGroup(Choices),
    /// The form for this group.
    ChangeGroup(Group, Choices),
    /// The question about deleting this group.
    DeleteGroup(Group),
    /// The form for this role, or for a new one.
    Role(Option<Role>, Choices),
    /// The trust policy of this role.
    ShowRole(Role),
    /// The question about ending the sessions of this role.
    EndSessions(UserName),
    /// The question about deleting this role.
    DeleteRole(UserName),
}

/// What all parts of the page share.
#[derive(Clone, Copy)]
pub(crate) struct Acts {
    session: Session,
    pub(super) open: RwSignal<Option<Open>>,
    /// Why something was not done.
    pub(super) failed: RwSignal<Option<Failed>>,
    /// The selected users, also those on other pages of the list.
    pub(super) selected: RwSignal<BTreeSet<UserName>>,
    /// The access key of a user who was just created.
    pub(super) secret: Secret,
}

impl Acts {
    /// Nothing is open.
    pub(crate) fn new() -> Self {
        let (open, failed) = (RwSignal::new(None), RwSignal::new(None));
        Self {
            session: Session::get(),
            open,
            failed,
            selected: RwSignal::default(),
            secret: Secret::new(),
        }
    }

    /// Opens a form as soon as it is known what there is to choose from.
    pub(super) fn choose(self, form: impl FnOnce(Choices) -> Open + 'static) {
        spawn_local(async move {
            match Choices::read(self.session).await {
                Ok(choices) => self.open.set(Some(form(choices))),
                Err(failed) => self.failed.set(Some(failed)),
            }
        });
    }

    /// Closes what is open.
    pub(super) fn close(self) {
        self.open.set(None);
    }
}

/// Sends `delete`, unless `list` now differs from what the confirmation showed.
pub(super) async fn delete_as_shown<E: Endpoint<At = ()>>(
    delete: Question,
    list: E,
    has_changed: impl FnOnce(E::Answer) -> bool,
) -> Result<(), Failed> {
    let (stored, revision) = api::call_to_edit(&(), &list).await?;
    if has_changed(stored) {
        return Err(Failed::told(text::changed_before_deletion()));
    }
    api::text_of(delete.depending_on(revision)).await.map(drop)
}
