//! The sections of the panel for what can change without a new version, and among them those for
//! tags and the ACL.

use coffer_mgmt_api::{GetObjectDetails, ObjectDetails, SetObjectAcl, SetObjectTags};
use leptos::prelude::*;

use super::{Panel, Target, note};
use crate::api::{self, Failed, Question};
use crate::document::schemas::{ACL, Grants};
use crate::pages::bucket::acl;
use crate::pages::bucket::permissions::{SET_ACL, SET_TAGS};
use crate::pages::controls::blocked_while;
use crate::parts::{self, Document, Field, Pairs, Sending, Sheet};
use crate::{browser, text};

/// What a section shows for a version.
pub(super) struct Shown {
    pub(super) inside: AnyView,
    /// The label of the button that opens its dialog; `None` if there is nothing to edit, or the
    /// user may not read what would be replaced.
    pub(super) button: Option<String>,
}

impl Shown {
    /// For an attribute that the user may not read.
    pub(super) fn unreadable(action: &str) -> Self {
        Self { inside: note(text::bucket_requires(action)), button: None }
    }
}

/// One attribute.
pub(super) struct Attribute {
    pub(super) title: fn() -> String,
    /// The actions that changing it needs.
    pub(super) actions: &'static [&'static str],
    /// `None` hides the section.
    pub(super) show: fn(&ObjectDetails) -> Option<Shown>,
    pub(super) is_same: fn(&ObjectDetails, &ObjectDetails) -> bool,
    pub(super) dialog: fn(Change, ObjectDetails) -> AnyView,
}

impl Attribute {
    fn button_selector(&self) -> String {
        format!(".attribute[aria-label='{}'] button", (self.title)())
    }

    pub(super) fn view(&'static self, panel: Panel) -> AnyView {
        let editing = RwSignal::new(None::<ObjectDetails>);
        let section = move || {
            let details = panel.details.get()?;
            browser::keep_focus(self.button_selector());
            let Shown { inside, button } = (self.show)(&details)?;
            let button = button.filter(|_| !panel.rewound).map(|label| {
                let open = move || editing.set(Some(details.clone()));
                panel.page.button("link", label, self.actions, open)
            });
            Some(view! {
                <section class="attribute" aria-label=(self.title)()>
                    <header><h3>{(self.title)()}</h3>{button}</header>
                    {inside}
                </section>
            })
        };
        let dialog = move || {
            let details = editing.get()?;
            let change = Change { attribute: self, panel, sending: Sending::new(), editing };
            Some(untrack(|| (self.dialog)(change, details)))
        };
        (parts::anew(section), parts::anew(dialog)).into_any()
    }
}

/// An open dialog.
#[derive(Clone, Copy)]
pub(super) struct Change {
    attribute: &'static Attribute,
    pub(super) panel: Panel,
    sending: Sending,
    /// What the dialog started from; `None` closes it.
    editing: RwSignal<Option<ObjectDetails>>,
}

impl Change {
    /// Sends `request`, unless the object or the attribute has changed since the dialog opened.
    pub(super) fn save(self, request: Question, fields: Vec<(&'static str, Field)>) {
        let Target { bucket, key, version } = self.panel.target.get_value();
        let Some(before) = self.editing.get_untracked() else { return };
        let saved = async move {
            let read = GetObjectDetails { key, version_id: version };
            let (now, revision) = api::call_to_edit(&bucket, &read).await?;
            if now.revision != before.revision || !(self.attribute.is_same)(&before, &now) {
                self.panel.live.pulse.now();
                return Err(Failed::told(text::panel_changed()));
            }
            api::text_of(request.depending_on(revision)).await
        };
        self.sending.send(saved, fields, move |_| {
            self.panel.live.pulse.now();
            self.editing.try_set(None);
            // A dialog that is removed, rather than closed, does not give the focus back.
            browser::focus_soon(self.attribute.button_selector());
        });
    }

    /// The dialog, with the server's error above its fields.
    pub(super) fn sheet(
        self,
        sheet: Sheet,
        is_valid: Signal<bool>,
        submit: Box<dyn Fn()>,
    ) -> AnyView {
        let blocked = blocked_while(move || self.sending.works.get() || !is_valid.get());
        let inside = (parts::alert(self.sending.failed), sheet.inside).into_any();
        parts::sheet(Sheet { inside, ..sheet }, blocked, submit, move || {
            self.editing.try_set(None);
        })
    }
}

pub(super) const TAGS: Attribute = Attribute {
    title: text::tags,
    actions: &[SET_TAGS],
    show: |details| {
        Some(match &details.tags {
            Some(tags) => Shown { inside: parts::tag_list(tags), button: Some(text::tags_edit()) },
            None => Shown::unreadable("s3:GetObjectTagging"),
        })
    },
    is_same: |one, two| one.tags == two.tags,
    dialog: tags_dialog,
};

fn tags_dialog(change: Change, details: ObjectDetails) -> AnyView {
    let pairs = Pairs::new(details.tags.unwrap_or_default());
    let inside = (note(text::tags_object_about()), pairs.view(text::tags(), text::tags_add()));
    let submit = move || {
        let Target { bucket, key, version } = change.panel.target.get_value();
        let request = SetObjectTags { key, version_id: version, tags: pairs.filled() };
        change.save(Question::of(&bucket, &request), Vec::new());
    };
    let sheet = Sheet { title: text::tags_edit(), inside: inside.into_any(), does: text::save() };
    change.sheet(sheet, Signal::stored(true), Box::new(submit))
}

pub(super) const OBJECT_ACL: Attribute = Attribute {
    title: text::acl_object,
    actions: &[SET_ACL],
    show: |details| {
        Some(match &details.acl {
            Some(it) if it.enabled => {
                Shown { inside: acl::summary(it), button: Some(text::acl_edit()) }
            }
            Some(_) => Shown { inside: note(text::acl_disabled()), button: None },
            None => Shown::unreadable("s3:GetObjectAcl"),
        })
    },
    is_same: |one, two| one.acl == two.acl,
    dialog: acl_dialog,
};

fn acl_dialog(change: Change, details: ObjectDetails) -> AnyView {
    let json = acl::json(&details.acl.unwrap_or_default());
    let document = Document::new(&ACL, "acl", json, change.sending.failed);
    let submit = move || {
        let Some(Grants { grants }) = document.parse() else { return };
        let Target { bucket, key, version } = change.panel.target.get_value();
        let request = SetObjectAcl { key, version_id: version, canned: None, grants: Some(grants) };
        change.save(Question::of(&bucket, &request), Vec::new());
    };
    let sheet = Sheet { title: text::acl_edit(), inside: document.view(), does: text::save() };
    change.sheet(sheet, Signal::derive(move || document.is_valid()), Box::new(submit))
}
