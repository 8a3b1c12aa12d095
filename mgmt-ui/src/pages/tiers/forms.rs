//! The dialogs that create, edit, confirm, claim and delete a tier, and release its backups.

use std::sync::Arc;
use std::time::Duration;

use coffer_mgmt_api::{
    CreateTier, DeleteTier, PreviewTier, ReleaseTierBackups, TIER_CLASSES, TargetKind, TierClass,
    TierInfo, TierPreview, TierPreviewBucket, UpdateTier,
};
use coffer_types::{TargetName, Timestamp};
use leptos::prelude::*;

use crate::api::{self, Failed, Question};
use crate::pages::controls::load_once;
use crate::pages::dialogs::Dialogs;
use crate::pages::targets;
use crate::parts::{self, Field, Input, Mood};
use crate::{browser, format, text};

pub(super) fn create(page: Dialogs) -> AnyView {
    let (mut prompt, class, target) =
        (page.prompt(text::tiers_new()), RwSignal::new(0), Field::new());
    let classes = TIER_CLASSES.map(str::to_owned).to_vec();
    let classes = parts::choose("class", text::panel_storage_class(), classes, class);
    prompt.add(parts::data("", classes));
    prompt.add(targets::field(target, |kind| kind == TargetKind::S3));
    let bucket = targets::place_field("");
    prompt.add(bucket.view(Input::new("bucket", text::bucket()).help(text::tiers_bucket_help())));
    let [remote_class, keep_days, minio_tier] = [(); 3].map(|()| Field::new());
    let optional =
        |field, id, label, help| parts::field(field, Input::optional(id, label).help(help));
    let more = vec![
        optional(remote_class, "remote", text::tiers_remote_class(), text::tiers_remote_help()),
        optional(keep_days, "keep", text::tiers_keep_days(), text::tiers_keep_days_help()),
        optional(minio_tier, "minio", text::tiers_minio(), text::tiers_minio_help()),
    ];
    prompt.add(parts::folded(text::targets_more(), more.into_any()));
    let cost = text::tiers_cost_why().into_any();
    prompt.add(parts::note(Mood::Plain, text::tiers_cost(), cost, ().into_any()));
    let request = move || {
        let entered = |field: Field| Some(field.trimmed()).filter(|it| !it.is_empty());
        let tier = CreateTier {
            class: TIER_CLASSES[class.get_untracked()].parse().ok()?,
            target: target.read(TargetName::parse)?,
            bucket: targets::read_place(bucket)?,
            remote_class: entered(remote_class),
            minio_tier: entered(minio_tier),
            keep_deleted_days: keep_days.read(optional_days)?,
        };
        Some(Question::of(&(), &tier))
    };
    prompt.result = Some(show_warnings);
    prompt.validated(text::tiers_save(), Box::new(request))
}

/// Sends only what the user has changed, so it cannot undo the changes of others.
pub(super) fn edit(page: Dialogs, tier: &TierInfo) -> AnyView {
    let mut prompt = page.prompt(text::tiers_edit_one(&tier.class));
    let (old_days, old_minio) =
        (tier.keep_deleted_days, tier.minio_tier.clone().unwrap_or_default());
    let days = Input::new("keep", text::tiers_keep_days()).help(text::tiers_keep_days_help());
    let days = prompt.field(days, &old_days.to_string());
    let minio = Input::optional("minio", text::tiers_minio()).help(text::tiers_minio_help());
    let (minio, class) = (prompt.field(minio, &old_minio), tier.class.clone());
    let request = move || {
        let update = UpdateTier {
            keep_deleted_days: days.read(optional_days)?.filter(|days| *days != old_days),
            minio_tier: Some(minio.trimmed()).filter(|name| *name != old_minio),
            ..UpdateTier::default()
        };
        Some(Question::of(&class, &update))
    };
    prompt.validated(text::save(), Box::new(request))
}

fn optional_days(typed: &str) -> Result<Option<u32>, String> {
    let days = (!typed.is_empty()).then(|| typed.parse());
    days.transpose().map_err(|_| text::field_bad_number(0))
}

fn show_warnings(page: Dialogs, response: &str) {
    let warnings = api::read::<CreateTier>(response).map(|tier| tier.warnings).unwrap_or_default();
    if warnings.is_empty() {
        return;
    }
    let draw = move || page.info(text::tiers_created(), parts::warnings(&warnings));
    page.form.set(Some(Arc::new(draw)));
}

/// The tier cannot be confirmed until the preview is shown, nor if more would move than it shows.
pub(super) fn confirm(page: Dialogs, class: &TierClass) -> AnyView {
    let mut prompt = page.prompt(text::tiers_confirm_one(class));
    let (blocked, previewed) = (prompt.block(), class.clone());
    let shown = RwSignal::new(TierPreview::default());
    let load = async move {
        shown.try_set(api::call(&previewed, &PreviewTier {}).await?);
        blocked.try_set(false);
        Ok(())
    };
    prompt.add(parts::within("text", text::tiers_confirm_effect().into_any()));
    prompt.add(load_once(load, move |()| parts::anew(move || preview(shown.get()))));
    // A revision of the preview would also reject less, which expiring objects cause all the time.
    let previewed = class.clone();
    prompt.revision = Some(Box::new(move || {
        let (class, agreed) = (previewed.clone(), shown.get_untracked());
        Box::pin(async move {
            let current = api::call(&class, &PreviewTier {}).await?;
            if current.is_within(&agreed) {
                return Ok(None);
            }
            shown.try_set(current);
            Err(Failed::told(text::tiers_preview_grew()))
        })
    }));
    let request = Question::of(class, &UpdateTier { confirm: true, ..UpdateTier::default() });
    prompt.view(text::tiers_confirm(), Box::new(move || request.clone()))
}

fn preview(TierPreview { buckets }: TierPreview) -> AnyView {
    if buckets.is_empty() {
        return parts::nothing(text::tiers_preview_none());
    }
    let row = |TierPreviewBucket { bucket, versions, bytes, has_rules }| {
        let rules = has_rules.then(|| parts::within("sub", text::tiers_has_rules().into_any()));
        let name = vec![parts::data("", bucket.to_string().into_any()), rules.into_any()];
        parts::row(vec![
            parts::cell("wrap", name.into_any()),
            parts::datum("r", format::count(versions)),
            parts::rounded("r", Some(bytes), format::bytes(bytes).into_any()),
        ])
    };
    let columns = vec![("", text::bucket()), ("r", text::versions()), ("r", text::size())];
    parts::table(columns, buckets.into_iter().map(row).collect())
}

pub(super) fn claim(page: Dialogs, tier: &TierInfo) -> AnyView {
    let (class, force) = (tier.class.clone(), RwSignal::new(false));
    let mut prompt = page.prompt(text::tiers_claim_one(&class));
    let effect = text::tiers_claim_effect(format::count(tier.other_copies));
    prompt.add(parts::within("text", effect.into_any()));
    prompt.add(parts::checkbox(parts::flag("--force", text::tiers_claim_force()), force));
    let request = move || {
        let claim =
            UpdateTier { claim: true, force: force.get_untracked(), ..UpdateTier::default() };
        Question::of(&class, &claim)
    };
    prompt.view(text::tiers_claim(), Box::new(request))
}

/// It proposes the earliest time that releases a backup.
pub(super) fn release_backups(page: Dialogs, count: u64, oldest: Timestamp) -> AnyView {
    let mut prompt = page.prompt(text::tiers_release());
    let effect = text::tiers_release_effect(format::count(count), browser::local(oldest));
    prompt.add(parts::within("text destructive", effect.into_any()));
    let before = browser::local(oldest.plus(Duration::from_secs(1)));
    let before = RwSignal::new(before.replace(' ', "T"));
    let field = view! {
        <label for="before">{text::tiers_release_before()}</label>
        <input id="before" type="datetime-local" step="1" required=true bind:value=before />
    };
    prompt.add(parts::within("field", field.into_any()));
    let request = move || {
        let before = browser::time_in(&before.get_untracked())?;
        Some(Question::of(&(), &ReleaseTierBackups { before }))
    };
    prompt.validated(text::tiers_release(), Box::new(request))
}

pub(super) fn delete(page: Dialogs, class: &TierClass) -> AnyView {
    let (mut prompt, force) = (page.prompt(text::tiers_delete_one(class)), RwSignal::new(false));
    prompt.add(parts::within("text", text::tiers_delete_effect().into_any()));
    prompt.add(parts::checkbox(parts::flag("--force", text::tiers_force()), force));
    let class = class.clone();
    let request = move || Question::of(&class, &DeleteTier { force: force.get_untracked() });
    prompt.view(text::delete(), Box::new(request))
}
