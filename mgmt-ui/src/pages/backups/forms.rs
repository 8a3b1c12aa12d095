//! The dialogs that create a backup, restore a bucket, and set the S3 endpoint.

use coffer_mgmt_api::{
    BackupState, CreateBackup, GetBackupState, Hidden, ListBackupBuckets, RestoreBucket,
    SetBackupRemote,
};
use coffer_types::BucketName;
use leptos::prelude::*;

use crate::api::{self, Question};
use crate::location::Expected;
use crate::pages::controls::load_once;
use crate::pages::dialogs::Dialogs;
use crate::pages::targets::{place_field, read_place};
use crate::parts::{self, Field, Input, LocationField};
use crate::text;

pub(super) fn create(page: Dialogs, target: &str) -> AnyView {
    let mut prompt = page.prompt(text::back_up());
    let input = Input { first: true, ..Input::new("target", text::target()) };
    let target = prompt.field(input.help(text::target_why()), target);
    let [passphrase, repeated, key_kept_at, tiers_kept_at] = [
        masked(Input::optional("passphrase", text::passphrase()).help(text::passphrase_why())),
        masked(Input::optional("repeated", text::backup_passphrase_again())),
        Input::optional("key-kept-at", text::key_kept_at()).help(text::key_kept_at_why()),
        Input::optional("tiers-kept-at", text::tiers_kept_at()).help(text::tiers_kept_at_why()),
    ]
    .map(|input| prompt.field(input, ""));
    let [include_tiers, change_passphrase, take_over] = [false; 3].map(RwSignal::new);
    prompt.add(parts::checkbox(text::tiers_include(), include_tiers));
    let more = vec![
        parts::checkbox(text::backup_change_passphrase(), change_passphrase),
        parts::checkbox(text::backup_take_over(), take_over),
        parts::within("sub", text::backup_take_over_why().into_any()),
    ];
    prompt.add(parts::folded(text::targets_more(), more.into_any()));
    let request = move || {
        let differs = passphrase.value.get_untracked() != repeated.value.get_untracked();
        repeated.wrong.set(differs.then(text::backup_passphrases_differ));
        let entered = |field: Field| Some(field.trimmed()).filter(|it| !it.is_empty());
        let create = CreateBackup {
            target: Some(target.trimmed()),
            passphrase: secret(passphrase),
            change_passphrase: change_passphrase.get_untracked(),
            take_over: take_over.get_untracked(),
            include_tiers: include_tiers.get_untracked(),
            key_kept_at: entered(key_kept_at),
            tiers_kept_at: entered(tiers_kept_at),
        };
        (!differs).then(|| Question::of(&(), &create))
    };
    prompt.validated(text::back_up(), Box::new(request))
}

/// The target is named because another one may become the default meanwhile.
pub(super) fn restore(page: Dialogs, target: Option<String>, number: u64) -> AnyView {
    let (mut prompt, bucket) = (page.prompt(text::restore_from(number)), Field::new());
    let number = Some(number);
    prompt.add(bucket_choice(ListBackupBuckets { target: target.clone(), number }, bucket));
    let within = Signal::derive(move || BucketName::parse(&bucket.value.get()).ok());
    let prefix = LocationField::new("", within, Expected::Key);
    prompt.add(prefix.view(Input::optional("prefix", text::key_prefix()).help(text::prefix_why())));
    let [into, passphrase] = [
        Input::optional("into", text::other_name()).help(text::restore_why()),
        masked(
            Input::optional("passphrase", text::passphrase()).help(text::restore_passphrase_why()),
        ),
    ]
    .map(|input| prompt.field(input, ""));
    let request = move || {
        let restore = RestoreBucket {
            target: target.clone(),
            number,
            at: None,
            bucket: bucket.read(BucketName::parse)?,
            prefix: prefix.read_path()?,
            into: into
                .read(|typed| (!typed.is_empty()).then(|| BucketName::parse(typed)).transpose())?,
            replace_unreadable: false,
            passphrase: secret(passphrase),
        };
        Some(Question::of(&(), &restore))
    };
    prompt.validated(text::restore(), Box::new(request))
}

/// Lets the user choose among the buckets of a backup, and writes the name into `field`.
fn bucket_choice(request: ListBackupBuckets, field: Field) -> AnyView {
    let names = async move { Ok(api::call(&(), &request).await?.buckets) };
    load_once(names, move |names: Vec<String>| {
        if names.is_empty() {
            return parts::nothing(text::backup_has_no_buckets());
        }
        let chosen = RwSignal::new(0);
        let list = parts::choose("bucket", text::bucket(), names.clone(), chosen);
        Effect::new(move |_| field.value.set(names[chosen.get()].clone()));
        list
    })
}

pub(super) fn remote(page: Dialogs, state: &BackupState) -> AnyView {
    let (mut prompt, old) = (page.prompt(text::remote()), state.remote_settings.as_ref());
    let url = Input { first: true, ..Input::new("url", text::address()) }.help(text::remote_why());
    let [url, region, access_key, secret] = [
        (url, state.remote.as_deref().unwrap_or_default()),
        (Input::new("region", text::region()), old.map_or("us-east-1", |it| it.region.as_str())),
        (Input::new("key", text::access_key()), old.map_or("", |it| it.access_key.as_str())),
        (masked(Input::new("secret", text::its_secret())), ""),
    ]
    .map(|(input, value)| prompt.field(input, value));
    let mut targets = state.target.iter().chain(&state.other_targets);
    let place = place_field(targets.find_map(|it| it.strip_prefix("s3://")).unwrap_or_default());
    prompt.add(place.view(Input::new("bucket", text::bucket()).help(text::remote_bucket_why())));
    let virtual_host = RwSignal::new(old.is_some_and(|it| it.virtual_host));
    prompt.add(parts::checkbox(text::targets_virtual_host(), virtual_host));
    let shown = (state.remote.clone(), state.remote_settings.clone());
    prompt.revision = Some(Box::new(move || {
        let shown = shown.clone();
        let is_unchanged = move |now: BackupState| (now.remote, now.remote_settings) == shown;
        Box::pin(api::revision_if((), GetBackupState {}, is_unchanged))
    }));
    let request = move || {
        let remote = SetBackupRemote {
            url: url.trimmed(),
            region: region.trimmed(),
            access_key: access_key.trimmed(),
            secret: Hidden::new(secret.trimmed()),
            session_token: None,
            virtual_host: virtual_host.get_untracked(),
            target: Some(format!("s3://{}", read_place(place)?)),
        };
        Some(Question::of(&(), &remote))
    };
    prompt.validated(text::remote_test_and_save(), Box::new(request))
}

fn masked(input: Input) -> Input {
    Input { fill: "new-password", ..input }
}

fn secret(field: Field) -> Option<Hidden> {
    Some(field.value.get_untracked()).filter(|it| !it.is_empty()).map(Hidden::new)
}
