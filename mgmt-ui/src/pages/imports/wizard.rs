//! The first two steps of an import. They end in a dry run, whose report is the third.

use std::collections::BTreeSet;
use std::sync::Arc;

use coffer_mgmt_api::{
    CreateTarget, ImportOptions, ListTargets, RenamedBucket, StartImport, TargetKind, Targets,
};
use coffer_package_types::PackageImport;
use coffer_types::{BucketName, TargetName};
use leptos::prelude::*;

use super::{flags, packages};
use crate::api::{self, Question};
use crate::pages::dialogs::{Dialogs, Prompt};
use crate::pages::limits::exact_size;
use crate::pages::{target_form, targets};
use crate::parts::{self, Field, Input};
use crate::{live, size_input, text};

/// The first step: chooses or creates a target of this kind.
pub(super) fn source(page: Dialogs, kind: TargetKind) -> AnyView {
    let (all, chosen) = (live::follow_on_demand(|| ((), ListTargets {})), RwSignal::new(0));
    let mut prompt = page.prompt(text::imports_step_source());
    prompt.add(parts::loaded(all, move |Targets { mut targets }| {
        targets.retain(|it| it.kind == kind);
        if targets.is_empty() {
            return parts::nothing(text::imports_needs_target());
        }
        let names = targets.iter().map(|it| format!("{} ({})", it.name, it.url)).collect();
        parts::data("", parts::choose("target", text::target(), names, chosen))
    }));
    if page.session.may::<CreateTarget>() {
        let draw = Arc::new(move || target_form::form_then(page, None, Some(kind), target_saved));
        prompt.add(parts::within("row", page.action("btn", text::targets_new(), draw)));
    }
    let next = move || {
        let all = all.value.get_untracked()?.targets.into_iter();
        let target = all.filter(|it| it.kind == kind).nth(chosen.get_untracked())?.name;
        open_options(page, with_defaults(target, kind));
        None
    };
    prompt.validated(text::imports_next(), Box::new(next))
}

/// Continues with a target that was saved in the first step, or reopens it if its test has failed.
fn target_saved(page: Dialogs, response: &str) {
    let Ok(target) = api::read::<CreateTarget>(response) else { return };
    if target.test.as_ref().is_some_and(|test| test.error.is_some()) {
        let draw = move || target_form::form_then(page, Some(&target), None, target_saved);
        page.form.set(Some(Arc::new(draw)));
    } else {
        open_options(page, with_defaults(target.name, target.kind));
    }
}

fn with_defaults(target: TargetName, kind: TargetKind) -> StartImport {
    StartImport {
        target,
        buckets: Vec::new(),
        dry_run: true,
        delete: false,
        verify: false,
        apply_lifecycle: false,
        ignore_etags: false,
        bytes_per_second: None,
        fetch: None,
        options: ImportOptions::default(),
        packages: (kind == TargetKind::Registry).then(PackageImport::default),
    }
}

/// Opens the second step, filled in from this dry run.
pub(super) fn open_options(page: Dialogs, old: StartImport) {
    page.form.set(Some(Arc::new(move || {
        flags::register(&old);
        match &old.packages {
            Some(options) => packages::repositories(page, old.clone(), options),
            None => buckets(page, old.clone()),
        }
    })));
}

fn buckets(page: Dialogs, old: StartImport) -> AnyView {
    let mut prompt = page.prompt(text::imports_step_buckets());
    let named: BTreeSet<_> = old.buckets.iter().map(ToString::to_string).collect();
    let picked = RwSignal::new(named.clone());
    let choices = move |listed: Vec<String>| {
        // A bucket that the source no longer lists needs a checkbox too, or it could not be dropped.
        let mut names = named.clone();
        names.extend(listed.into_iter().filter(|name| BucketName::parse(name).is_ok()));
        let names = names.into_iter().map(|name| (name, None)).collect();
        parts::picks(text::imports_all_buckets(), names, picked)
    };
    prompt.add(targets::test(old.target.clone(), Box::new(choices)));
    let rate = rate_field(&mut prompt, &old);
    let further = further_options(&mut prompt, &old.options);
    let options = [
        (text::imports_verify(), old.verify),
        (text::imports_delete(), old.delete),
        (text::imports_lifecycle(), old.apply_lifecycle),
        (text::imports_ignore_etags(), old.ignore_etags),
    ]
    .map(|(label, is_on)| checkbox(&mut prompt, label, is_on));
    let request = move || {
        let [verify, delete, apply_lifecycle, ignore_etags] = options.map(|it| it.get_untracked());
        let start = StartImport {
            buckets: picked
                .get_untracked()
                .iter()
                .flat_map(|name| BucketName::parse(name))
                .collect(),
            delete,
            verify,
            apply_lifecycle,
            ignore_etags,
            bytes_per_second: read_rate(rate).ok()?,
            options: further()?,
            ..old.clone()
        };
        Some(Question::of(&(), &start))
    };
    prompt.validated(text::imports_start_dry_run(), Box::new(request))
}

pub(super) fn rate_field(prompt: &mut Prompt, old: &StartImport) -> Field {
    let input = Input::optional("rate", text::imports_bandwidth());
    let rate = old.bytes_per_second.map(exact_size).unwrap_or_default();
    prompt.field(input.help(text::imports_bandwidth_help()), &rate)
}

/// Fails after it has shown a mistake.
pub(super) fn read_rate(rate: Field) -> Result<Option<u64>, ()> {
    let parse = |typed: &str| match typed {
        "" => Ok(None),
        _ => size_input::parse(typed).map(Some).ok_or_else(text::imports_bandwidth_help),
    };
    rate.read(parse).ok_or(())
}

pub(super) fn checkbox(prompt: &mut Prompt, label: String, is_on: bool) -> RwSignal<bool> {
    let ticked = RwSignal::new(is_on);
    prompt.add(parts::checkbox(label, ticked));
    ticked
}

/// Adds their controls. The result reads them, and is `None` after it has shown a mistake.
fn further_options(
    prompt: &mut Prompt,
    old: &ImportOptions,
) -> impl Fn() -> Option<ImportOptions> + use<> {
    let renamed = joined(old.rename.iter().map(|it| format!("{}={}", it.from, it.to)));
    let [rename, account, root_user, skip, kept] = [
        (
            Input::optional("rename", text::imports_rename()).help(text::imports_rename_help()),
            renamed,
        ),
        (Input::optional("account", text::imports_account()), joined(&old.account)),
        (Input::optional("root-user", text::minio_import_root()), joined(&old.root_user)),
        (Input::optional("skip", text::minio_import_skip()), joined(&old.skip_users)),
        (
            Input::optional("keep", text::imports_keep()).help(text::imports_keep_help()),
            joined(&old.keep),
        ),
    ]
    .map(|(input, value)| prompt.field(input, &value));
    let [keep, delete] = [
        (Input::optional("keep-buckets", text::imports_keep_buckets()), &old.keep_buckets),
        (Input::optional("delete-buckets", text::imports_delete_buckets()), &old.delete_buckets),
    ]
    .map(|(input, names)| {
        prompt.field(input.help(text::imports_lost_buckets_help()), &joined(names))
    });
    let switches = [
        (text::imports_minio(), old.minio),
        (text::imports_source_wins(), old.source_wins),
        (text::imports_finish(), old.finish),
        (text::imports_accept(), old.accept_differences),
    ]
    .map(|(label, is_on)| checkbox(prompt, label, is_on));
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

/// The reverse of [`words`].
pub(super) fn joined(words: impl IntoIterator<Item: ToString>) -> String {
    words.into_iter().map(|word| word.to_string()).collect::<Vec<_>>().join(" ")
}
