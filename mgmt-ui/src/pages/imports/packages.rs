//! The second step of an import of packages. It ends in a dry run, whose report is the third.

use coffer_mgmt_api::StartImport;
use coffer_package_types::PackageImport;
use coffer_types::RepositoryName;
use leptos::prelude::*;

use super::wizard::{checkbox, joined, rate_field, read_rate, words};
use crate::api::Question;
use crate::pages::dialogs::Dialogs;
use crate::parts::{self, Field, Input};
use crate::text;

pub(super) fn repositories(page: Dialogs, request: StartImport, old: &PackageImport) -> AnyView {
    let mut prompt = page.prompt(text::imports_step_repositories());
    let renamed = joined(old.rename.iter().map(|(from, to)| format!("{from}={to}")));
    let repositories = Input::optional("repositories", text::imports_repositories());
    let [chosen, skip, rename] = [
        (repositories.help(text::imports_repositories_help()), joined(&old.repositories)),
        (Input::optional("skip", text::imports_skip()), joined(&old.skip)),
        (
            Input::optional("rename", text::imports_rename()).help(text::imports_rename_help()),
            renamed,
        ),
    ]
    .map(|(input, value)| prompt.field(input, &value));
    let rate = rate_field(&mut prompt, &request);
    let [format, into, suites] =
        [joined(old.format), joined(&old.into), joined(&old.suites)].map(|it| Field::with(&it));
    let one_index = vec![
        parts::field(
            format,
            Input::optional("format", text::format()).help(text::imports_format_help()),
        ),
        parts::field(into, Input::optional("into", text::imports_into())),
        parts::field(suites, Input::optional("suites", text::imports_suites())),
    ];
    prompt.add(parts::folded(text::imports_one_index(), one_index.into_any()));
    let switches = [
        (text::imports_verify(), request.verify),
        (text::imports_public(), old.public),
        (text::imports_private_upstream(), old.allow_private_upstream),
        (text::imports_no_old_paths(), old.no_old_paths),
    ]
    .map(|(label, is_on)| checkbox(&mut prompt, label, is_on));
    let bucket = old.bucket.clone();
    let read = move || {
        let [verify, public, allow_private_upstream, no_old_paths] =
            switches.map(|it| it.get_untracked());
        let list = |field: Field| words(&field.trimmed()).map(str::to_owned).collect();
        let packages = PackageImport {
            repositories: list(chosen),
            skip: list(skip),
            rename: rename.read(|typed| {
                words(typed).map(PackageImport::parse_rename).collect::<Result<_, _>>()
            })?,
            format: format
                .read(|typed| given(typed).map(PackageImport::parse_format).transpose())?,
            into: into.read(|typed| given(typed).map(RepositoryName::parse).transpose())?,
            suites: list(suites),
            bucket: bucket.clone(),
            public,
            allow_private_upstream,
            no_old_paths,
        };
        let start = StartImport {
            verify,
            bytes_per_second: read_rate(rate).ok()?,
            packages: Some(packages),
            ..request.clone()
        };
        Some(Question::of(&(), &start))
    };
    prompt.validated(text::imports_start_dry_run(), Box::new(read))
}

fn given(typed: &str) -> Option<&str> {
    Some(typed).filter(|it| !it.is_empty())
}
