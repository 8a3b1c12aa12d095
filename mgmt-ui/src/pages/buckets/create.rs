//! The dialog that creates a bucket.

use coffer_mgmt_api::{
    CreateBucket, DefaultRetention, GetBucketSettings, RetentionMode, SetBucketEncryption,
    SetObjectLock, SetVersioning,
};
use coffer_types::BucketName;
use leptos::prelude::*;

use super::path_of;
use crate::api::{self, Failed};
use crate::pages::controls::{Phrase, blocked_while};
use crate::pages::encryption::Picker;
use crate::parts::{self, BucketNames, Field, Input, Mood, Sending, Sheet};
use crate::session::Session;
use crate::{address, bucket_name, format, text};

/// The dialog. It leads to the new bucket's page.
pub(super) fn dialog(open: RwSignal<bool>) -> AnyView {
    let (name, source) = (Field::new(), Field::new());
    let (versioning, lock) = (RwSignal::new(false), RwSignal::new(false));
    let (sending, go, encryption) = (Sending::new(), address::navigator(), Picker::new(None));
    let copied = CopiedCompliance::new(source, lock);
    let inside = (
        parts::alert(sending.failed),
        name_field(name),
        versioning_option(versioning, lock.into()),
        lock_option(lock),
        Session::get()
            .may::<SetBucketEncryption>()
            .then(|| encryption.view(text::create_encryption_as_copied())),
        source_field(source),
        copied.view(),
    );
    let sheet =
        Sheet { title: text::new_bucket(), inside: inside.into_any(), does: text::create() };
    let submit = move || {
        let Some(bucket) = name.read(BucketName::parse) else { return };
        let optional =
            |typed: &str| (!typed.is_empty()).then(|| BucketName::parse(typed)).transpose();
        let Some(copy_settings_from) = source.read(optional) else { return };
        let request = CreateBucket {
            object_lock: lock.get_untracked(),
            encryption: encryption.chosen(),
            copy_settings_from,
            ..CreateBucket::new(bucket)
        };
        let (go, versioning) = (go.clone(), versioning.get_untracked());
        let created = async move {
            if !copied.is_accepted(&request).await? {
                return Ok(None);
            }
            create(request, versioning).await.map(Some)
        };
        let fields = vec![("name", name), ("copySettingsFrom", source)];
        sending.send(created, fields, move |bucket| {
            if let Some(bucket) = bucket {
                go(&path_of(&bucket), false);
            }
        });
    };
    let blocked = blocked_while(move || sending.works.get() || !encryption.is_valid());
    parts::sheet(sheet, blocked, submit, move || open.set(false))
}

/// The typed confirmation of a default retention in compliance mode that would be copied, and so
/// is not in the form.
#[derive(Clone, Copy)]
struct CopiedCompliance {
    /// The source and its retention, while they are shown.
    shown: RwSignal<Option<(BucketName, DefaultRetention)>>,
    phrase: Phrase,
}

impl CopiedCompliance {
    fn new(source: Field, lock: RwSignal<bool>) -> Self {
        let shown = RwSignal::new(None);
        Effect::new(move |_| {
            source.value.track();
            lock.track();
            shown.set(None);
        });
        Self { shown, phrase: Phrase::new("confirmation", "compliance".to_owned()) }
    }

    fn view(self) -> AnyView {
        parts::anew(move || {
            let (source, retention) = self.shown.get()?;
            let title = text::create_copies_retention(source, retention_period(retention));
            let why = text::retention_compliance_about().into_any();
            let warning = parts::note(Mood::Warning, title, why, ().into_any());
            Some((warning, untrack(|| self.phrase.view(true))))
        })
    }

    /// Whether the request may be sent. If not, the dialog asks for the confirmation.
    async fn is_accepted(self, request: &CreateBucket) -> Result<bool, Failed> {
        let source = request.copy_settings_from.as_ref().filter(|_| request.object_lock);
        let Some(source) = source else { return Ok(true) };
        let lock = match api::call(source, &GetBucketSettings {}).await {
            Ok(settings) => settings.object_lock,
            // Creating the bucket fails too, and its error is shown at the field.
            Err(why) if matches!(why.status(), 403 | 404) => None,
            Err(why) => return Err(why),
        };
        let retention = lock.and_then(|lock| lock.default_retention);
        let retention = retention.filter(|it| it.mode == RetentionMode::Compliance);
        let Some(retention) = retention else { return Ok(true) };
        let copied = Some((source.clone(), retention));
        if self.shown.try_get_untracked().flatten() == copied {
            return Ok(self.phrase.check());
        }
        self.shown.try_set(copied);
        Ok(false)
    }
}

/// The length of a default retention, in words.
pub(crate) fn retention_period(retention: DefaultRetention) -> String {
    match retention.years {
        Some(1) => text::one_year(),
        Some(years) => text::years(years),
        None => format::days(retention.days.unwrap_or_default()),
    }
}

fn name_field(name: Field) -> AnyView {
    Effect::new(move |_| {
        let typed = name.value.get();
        let broken = bucket_name::broken_rules(typed.trim());
        // Every name starts out too short, which is not worth an error yet.
        name.wrong.set((typed.len() > 2 && !broken.is_empty()).then(|| broken.join(" ")));
    });
    let input = Input::new("bucket-name", text::bucket_name_label());
    parts::field(name, Input { help: text::bucket_rules(), first: true, ..input })
}

fn source_field(source: Field) -> AnyView {
    let input = Input {
        help: text::create_copy_from_help(),
        optional: true,
        among: Some(BucketNames::load().names),
        ..Input::new("copy-from", text::create_copy_from())
    };
    parts::field(source, input)
}

fn option(checkbox: AnyView, about: AnyView) -> AnyView {
    view! { <div>{checkbox}<p class="sub">{about}</p></div> }.into_any()
}

/// The checkbox that enables versioning on a new bucket, for users who may do that. While
/// `has_lock` is true, it is ticked and says why.
pub(crate) fn versioning_option(
    enabled: RwSignal<bool>,
    has_lock: Signal<bool>,
) -> Option<AnyView> {
    let about = move || {
        if has_lock.get() {
            text::create_lock_needs_versioning()
        } else {
            text::bucket_versioning_about()
        }
    };
    untrack(|| Session::get().may::<SetVersioning>()).then(|| {
        let checkbox = view! {
            <label class="check">
                <input type="checkbox" prop:checked=move || enabled.get() || has_lock.get()
                    disabled=move || has_lock.get()
                    on:change=move |event| enabled.set(event_target_checked(&event)) />
                {text::bucket_enable_versioning()}
            </label>
        };
        option(checkbox.into_any(), parts::anew(about))
    })
}

fn lock_option(enabled: RwSignal<bool>) -> Option<AnyView> {
    let session = Session::get();
    (session.may::<SetObjectLock>() && session.may::<SetVersioning>()).then(|| {
        let option =
            option(parts::checkbox(text::lock_enable(), enabled), text::lock_about().into_any());
        (option, parts::anew(move || enabled.get().then(irreversible_lock))).into_any()
    })
}

/// The warning that comes before object lock is enabled.
pub(crate) fn irreversible_lock() -> AnyView {
    let why = text::lock_irreversible_about().into_any();
    parts::note(Mood::Warning, text::lock_irreversible(), why, ().into_any())
}

async fn create(request: CreateBucket, versioning: bool) -> Result<BucketName, Failed> {
    api::call(&(), &request).await?;
    if versioning && !request.object_lock {
        let enabled = api::call(&request.name, &SetVersioning { enabled: true }).await;
        enabled.map_err(|why| Failed::told(text::bucket_created_unversioned(why.words().0)))?;
    }
    Ok(request.name)
}
