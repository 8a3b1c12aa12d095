//! The card that shows and edits one of the settings in [`BucketSettings`].
//!
//! A form never overwrites what its user has not seen: it opens only on a fresh, successful read,
//! reads the setting again before it saves, and saves only if that read is still current.

use coffer_mgmt_api::{BucketSettingName, BucketSettings, Endpoint, GetBucketSettings};
use leptos::ev;
use leptos::prelude::*;

use super::{Settings, note, section};
use crate::api::{self, Failed, Question};
use crate::document::Schema;
use crate::pages::bucket::controls::guarded;
use crate::pages::controls::load_failure;
use crate::parts::{self, Document, Field, Sending};
use crate::{browser, text};

/// What distinguishes one card from the others.
pub(super) struct Card {
    pub(super) setting: BucketSettingName,
    /// Unique on the page; the ids of its elements start with it.
    pub(super) id: &'static str,
    /// The action that reading needs, to name it to a user who lacks it.
    pub(super) read_action: &'static str,
    /// The same for saving.
    pub(super) write_action: &'static str,
    pub(super) title: fn() -> String,
    pub(super) about: fn() -> String,
    pub(super) edit_label: fn() -> String,
    pub(super) summary: fn(Settings, &BucketSettings) -> AnyView,
    /// Why the setting cannot be edited in the bucket's current state. Reactive.
    pub(super) obstacle: fn(Settings, &BucketSettings) -> Option<String>,
    pub(super) form: fn(Edit, BucketSettings) -> AnyView,
}

/// For [`Card::obstacle`].
pub(super) fn no_obstacle(_: Settings, _: &BucketSettings) -> Option<String> {
    None
}

impl Card {
    pub(super) fn view(&'static self, settings: Settings) -> AnyView {
        let editing = RwSignal::new(None::<BucketSettings>);
        // The form does not track the bucket, so a refresh cannot discard an edit.
        let inside = move || match editing.get() {
            Some(before) => untrack(|| (self.form)(Edit::new(self, settings, editing), before)),
            None => untrack(|| self.current(settings, editing)),
        };
        let inside = view! { <div id=self.id class="form">{parts::anew(inside)}</div> };
        section((self.title)(), (note((self.about)()), inside))
    }

    fn current(
        &'static self,
        settings: Settings,
        editing: RwSignal<Option<BucketSettings>>,
    ) -> AnyView {
        let (live, opening) = (settings.stored, Sending::new());
        let failure = Memo::new(move |_| {
            // While the server is unreachable, a bar says so, and the last value stays.
            live.failed.get().filter(|why| *why != Failed::Away || live.value.with(Option::is_none))
        });
        let stored = Memo::new(move |_| live.value.get());
        let obstacle = Memo::new(move |_| {
            let stored = stored.get()?;
            if stored.is_editable(self.setting) {
                (self.obstacle)(settings, &stored)
            } else {
                Some(text::bucket_requires(self.write_action))
            }
        });
        let open = move || {
            opening.send(self.read(settings), Vec::new(), move |(fresh, _)| {
                editing.try_set(Some(fresh));
                browser::focus_soon(format!("#{} :is(input, select, button)", self.id));
            });
        };
        let shown = move || match (failure.get(), stored.get()) {
            (Some(why), _) => load_failure(&why, live.pulse),
            (None, None) => view! { <div class="coming" aria-busy="true"><i></i></div> }.into_any(),
            (None, Some(stored)) if !stored.is_readable(self.setting) => {
                note(text::bucket_requires(self.read_action))
            }
            (None, Some(stored)) => {
                let summary =
                    (untrack(|| (self.summary)(settings, &stored)), obstacle.get().map(note));
                let button = guarded("btn", (self.edit_label)(), obstacle.into(), Box::new(open));
                parts::within(
                    "setting",
                    (parts::within("form", summary.into_any()), button).into_any(),
                )
            }
        };
        (parts::anew(shown), parts::alert(opening.failed)).into_any()
    }

    /// Fails if the user may not read this card's setting, which the server reports as unset. Also
    /// returns the revision.
    async fn read(&self, settings: Settings) -> Result<(BucketSettings, Option<String>), Failed> {
        let name = settings.name.try_get_value().ok_or(Failed::Away)?;
        let (stored, revision) = api::call_to_edit(&name, &GetBucketSettings {}).await?;
        if stored.is_readable(self.setting) {
            Ok((stored, revision))
        } else {
            Err(Failed::told(text::bucket_requires(self.read_action)))
        }
    }
}

/// An open form.
#[derive(Clone, Copy)]
pub(super) struct Edit {
    card: &'static Card,
    pub(super) settings: Settings,
    pub(super) sending: Sending,
    /// What the form started from; `None` closes it.
    editing: RwSignal<Option<BucketSettings>>,
    /// What another user has saved since. Once it has been shown, saving overwrites it.
    conflict: RwSignal<Option<BucketSettings>>,
}

impl Edit {
    fn new(
        card: &'static Card,
        settings: Settings,
        editing: RwSignal<Option<BucketSettings>>,
    ) -> Self {
        Self { card, settings, sending: Sending::new(), editing, conflict: RwSignal::new(None) }
    }

    /// A request for this bucket.
    pub(super) fn request<E: Endpoint<At = coffer_types::BucketName>>(
        self,
        request: &E,
    ) -> Question {
        Question::of(&self.settings.name.get_value(), request)
    }

    /// An editor that shows this form's errors at its fields.
    pub(super) fn document(self, schema: &'static Schema, json: String) -> Document {
        Document::new(schema, self.card.id, json, self.sending.failed)
            .in_bucket(self.settings.name.get_value())
    }

    /// Sends `request`, and closes the form if it succeeds.
    pub(super) fn save(self, request: Question, fields: Vec<(&'static str, Field)>) {
        let seen = self.conflict.get_untracked().or_else(|| self.editing.get_untracked());
        let saved = async move {
            let (stored, revision) = self.card.read(self.settings).await?;
            if !seen.is_some_and(|seen| is_same(self.card.setting, &seen, &stored)) {
                self.conflict.try_set(Some(stored));
                return Err(Failed::told(text::setting_changed()));
            }
            api::text_of(request.depending_on(revision)).await
        };
        self.sending.send(saved, fields, move |_| self.close());
    }

    fn close(self) {
        self.settings.stored.pulse.now();
        self.editing.try_set(None);
        browser::focus_soon(format!("#{} .setting > button", self.card.id));
    }

    /// The fields with Save and Cancel. Save is disabled unless `is_valid` returns true.
    pub(super) fn form(
        self,
        fields: AnyView,
        is_valid: Signal<bool>,
        submit: Box<dyn Fn()>,
    ) -> AnyView {
        let is_blocked = move || self.sending.works.get() || !is_valid.get();
        let submitted = move |event: ev::SubmitEvent| {
            event.prevent_default();
            if !untrack(is_blocked) {
                submit();
            }
        };
        let conflict = move || {
            let stored = self.conflict.get()?;
            Some(parts::meanwhile_view(untrack(|| (self.card.summary)(self.settings, &stored))))
        };
        view! {
            <form class="form" on:submit=submitted>
                {fields}
                {parts::alert(self.sending.failed)}
                {parts::anew(conflict)}
                <div class="row">
                    <button class="btn main" type="submit" disabled=is_blocked>{text::save()}</button>
                    {parts::button("btn", text::cancel(), move || self.close())}
                </div>
            </form>
        }
        .into_any()
    }

    /// A form whose fields are checked when it is submitted.
    pub(super) fn simple_form(self, fields: AnyView, submit: impl Fn() + 'static) -> AnyView {
        self.form(fields, Signal::stored(true), Box::new(submit))
    }

    /// A form with a document, and `below` it anything else.
    pub(super) fn document_form(
        self,
        document: Document,
        below: AnyView,
        submit: Box<dyn Fn()>,
    ) -> AnyView {
        let is_valid = Signal::derive(move || document.is_valid());
        self.form((document.view(), below).into_any(), is_valid, submit)
    }
}

fn is_same(setting: BucketSettingName, one: &BucketSettings, two: &BucketSettings) -> bool {
    match setting {
        BucketSettingName::Tags => one.tags == two.tags,
        BucketSettingName::Cors => one.cors == two.cors,
        BucketSettingName::Website => one.website == two.website,
        BucketSettingName::Logging => {
            let [one, two] = [one, two].map(|it| it.logging.as_ref().map(|it| &it.configuration));
            one == two
        }
        BucketSettingName::Inventory => {
            let [one, two] = [one, two].map(|it| {
                it.inventory.iter().flat_map(|it| &it.inventories).map(|it| &it.configuration)
            });
            one.eq(two)
        }
        BucketSettingName::Ownership => one.ownership == two.ownership,
        BucketSettingName::Acl => one.acl == two.acl,
        BucketSettingName::PublicAccessBlock => one.public_access_block == two.public_access_block,
        BucketSettingName::Lifecycle => one.lifecycle == two.lifecycle,
        BucketSettingName::ObjectLock => one.object_lock == two.object_lock,
        BucketSettingName::Encryption => {
            one.encryption == two.encryption && one.block_customer_keys == two.block_customer_keys
        }
    }
}
