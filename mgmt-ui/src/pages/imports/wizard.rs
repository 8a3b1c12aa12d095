//! The first two steps of an import. They end in a dry run, whose report is the third.

use std::collections::BTreeSet;
use std::sync::Arc;

use coffer_mgmt_api::{
    ImportOptions, ListTargets, RenamedBucket, StartImport, TargetKind, Targets,
};
use coffer_types::{BucketName, TargetName};
use leptos::prelude::*;

use crate::api::Question;
use crate::pages::dialogs::{Dialogs, Prompt};
use crate::pages::targets;
use crate::parts::{self, Field, Input};
use crate::{live, size_input, text};

/// Chooses a target of this kind, and goes on with `next_step`.
pub(super) fn source(
    page: Dialogs,
    kind: TargetKind,
    next_step: fn(Dialogs, TargetName) -> AnyView,
) -> AnyView {
    let (all, chosen) = (live::follow_on_demand(|| ((), ListTargets {})), RwSignal::new(0));
    let mut prompt = page.prompt(text::imports_step_source());
    prompt.add(parts::loaded(all, move |Targets { mut targets }| {
        targets.retain(|it| it.kind == kind);
        if targets.is_empty() {
            return vec![
                parts::nothing(text::imports_needs_target()),
                targets::create_button(page, "btn"),
            ]
            .into_any();
        }
        let names = targets.iter().map(|it| format!("{} ({})", it.name, it.url)).collect();
        parts::data("", parts::choose("target", text::target(), names, chosen))
    }));
    let next = move || {
        let all = all.value.get_untracked()?.targets.into_iter();
        let target = all.filter(|it| it.kind == kind).nth(chosen.get_untracked())?.name;
        page.form.set(Some(Arc::new(move || next_step(page, target.clone()))));
        None
    };
    prompt.validated(text::imports_next(), Box::new(next))
}

pub(super) fn buckets(page: Dialogs, target: TargetName) -> AnyView {
    let mut prompt = page.prompt(text::imports_step_buckets());
    let picked = RwSignal::new(BTreeSet::<String>::new());
    let choices = move |names: Vec<String>| {
        let valid = names.into_iter().filter(|name| BucketName::parse(name).is_ok());
        parts::picks(text::imports_all_buckets(), valid.map(|name| (name, None)).collect(), picked)
    };
    prompt.add(targets::test(target.clone(), Box::new(choices)));
    let rate = prompt.field(
        Input::optional("rate", text::imports_bandwidth()).help(text::imports_bandwidth_help()),
        "",
    );
    let further = further_options(&mut prompt);
    let labels = [
        text::imports_verify(),
        text::imports_delete(),
        text::imports_lifecycle(),
        text::imports_ignore_etags(),
    ];
    let options = labels.map(|label| checkbox(&mut prompt, label));
    let request = move || {
        let [verify, delete, apply_lifecycle, ignore_etags] = options.map(|it| it.get_untracked());
        let start = StartImport {
            target: target.clone(),
            buckets: picked
                .get_untracked()
                .iter()
                .flat_map(|name| BucketName::parse(name))
                .collect(),
            dry_run: true,
            delete,
            verify,
            apply_lifecycle,
            ignore_etags,
            bytes_per_second: read_rate(rate).ok()?,
            fetch: None,
            packages: None,
            options: further()?,
        };
        Some(Question::of(&(), &start))
    };
    prompt.validated(text::imports_start_dry_run(), Box::new(request))
}

/// Fails after it has shown a mistake.
pub(super) fn read_rate(rate: Field) -> Result<Option<u64>, ()> {
    let parse = |typed: &str| match typed {
        "" => Ok(None),
        _ => size_input::parse(typed).map(Some).ok_or_else(text::imports_bandwidth_help),
    };
    rate.read(parse).ok_or(())
}

pub(super) fn checkbox(prompt: &mut Prompt, label: String) -> RwSignal<bool> {
    let ticked = RwSignal::new(false);
    prompt.add(parts::checkbox(label, ticked));
    ticked
}

/// Adds their controls. The result reads them, and is `None` after it has shown a mistake.
fn further_options(prompt: &mut Prompt) -> impl Fn() -> Option<ImportOptions> + use<> {
    let [rename, account, root_user, skip, kept] = [
        Input::optional("rename", text::imports_rename()).help(text::imports_rename_help()),
        Input::optional("account", text::imports_account()),
        Input::optional("root-user", text::minio_import_root()),
        Input::optional("skip", text::minio_import_skip()),
        Input::optional("keep", text::imports_keep()).help(text::imports_keep_help()),
    ]
    .map(|input| prompt.field(input, ""));
    let [keep, delete] = [
        Input::optional("keep-buckets", text::imports_keep_buckets()),
        Input::optional("delete-buckets", text::imports_delete_buckets()),
    ]
    .map(|input| prompt.field(input.help(text::imports_lost_buckets_help()), ""));
    let labels = [
        text::imports_minio(),
        text::imports_source_wins(),
        text::imports_finish(),
        text::imports_accept(),
    ];
    let switches = labels.map(|label| checkbox(prompt, label));
    move || {
        let [minio, source_wins, finish, accept_differences] =
            switches.map(|it| it.get_untracked());
        let [account, root_user] =
            [account, root_user].map(|it| Some(it.trimmed()).filter(|it| !it.is_empty()));
        Some(ImportOptions {
            source_wins,
            minio: minio || finish,
            finish,
            accept_differences,
            rename: rename
                .read(|typed| words(typed).map(RenamedBucket::parse).collect::<Result<_, _>>())?,
            account,
            root_user,
            skip_users: words(&skip.trimmed()).map(str::to_owned).collect(),
            keep_buckets: keep.read(bucket_names)?,
            delete_buckets: delete.read(bucket_names)?,
            keep: words(&kept.trimmed()).map(str::to_owned).collect(),
            preview: None,
        })
    }
}

fn bucket_names(typed: &str) -> Result<Vec<BucketName>, String> {
    words(typed).map(|name| BucketName::parse(name).map_err(|error| error.to_string())).collect()
}

pub(super) fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split([' ', ',']).filter(|word| !word.is_empty())
}
