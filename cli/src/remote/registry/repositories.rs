//! The commands about whole repositories.

use std::fmt::Write;

use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, count};
use coffer_mgmt_api::{
    ChangeRepository, CreateRepository, Endpoint, GetRepositorySources, ListRepositories,
    PurgeRepository, ReindexRepository, Repository, ReserveRepositoryName, SetRepositoryReplica,
    VerifyRepository,
};
use coffer_package_types::{Capabilities, Checked, RepositoryKind};
use coffer_types::{AccountName, RepositoryName};

use super::lists::{self, EditOptions};
use super::{RegistryArgs, RepositoryOptions, STEP_TIMEOUT, one_line, settings};
use crate::output;
use crate::progress::ProgressLine;
use crate::remote::runtime;
use crate::table::{optional, table};

impl RepositoryOptions {
    pub(super) fn change(&self) -> Result<ChangeRepository, Failure> {
        let named = |all: &Vec<String>| all.iter().filter(|it| !it.is_empty()).cloned().collect();
        Ok(ChangeRepository {
            public: self.public,
            replace: self.replace,
            largest_file: self.largest_file.map(|bytes| bytes as u64),
            hosts: self.host.as_ref().map(named),
            allow_private_upstream: self.allow_private_upstream,
            settings: self.settings.change(),
            sources: self.sources.change()?,
            cleanup: None,
            edits: Vec::new(),
        })
    }
}

impl RegistryArgs {
    pub(super) fn create(&self, request: &CreateRepository) -> Result<(), Failure> {
        let made = self.call(&(), request)?;
        self.report_saved(&made, &request.terms);
        if request.schema.is_some() && !request.terms.changes_connection() {
            self.test_saved(&made.name);
        }
        if request.take_over && Capabilities::of(made.format).has_schema {
            self.warn_of_next_sweep(&made.name);
        }
        self.print(&made, || with_setup(&made))
    }

    pub(super) fn list(&self) -> Result<(), Failure> {
        let all = self.call(&(), &ListRepositories {})?;
        let row = |repository: &Repository| {
            let Repository { name, format, url, kind, sources, .. } = repository;
            let members: Vec<_> = sources.members.iter().map(RepositoryName::as_str).collect();
            let source =
                if members.is_empty() { sources.upstream.clone() } else { members.join(",") };
            let status = repository.status.clone().unwrap_or_default();
            let packages = optional(status.size.map(|it| it.packages));
            let size = optional(status.size.map(|it| bytes(it.bytes)));
            [
                name.as_str(),
                format.as_str(),
                readers(repository),
                url,
                kind.as_str(),
                source.as_str(),
                &packages,
                &size,
                &status.health,
            ]
            .map(str::to_owned)
        };
        let header = [
            "NAME",
            "FORMAT",
            "VISIBILITY",
            "URL",
            "KIND",
            "SOURCES",
            "PACKAGES",
            "SIZE",
            "HEALTH",
        ];
        for Repository { name, status, .. } in all.repositories.iter().filter(|_| !self.json) {
            for problem in status.iter().flat_map(|it| &it.problems) {
                output::warn(&format!("{name}: {problem}"));
            }
        }
        self.print(&all, || table(header, all.repositories.iter().map(row)))
    }

    pub(super) fn find(&self, name: &RepositoryName) -> Result<Repository, Failure> {
        let all = self.call(&(), &ListRepositories {})?.repositories;
        let none = || {
            Failure::failed(format!("repository {name} does not exist: see `coffer registry list`"))
        };
        all.into_iter().find(|it| it.name == *name).ok_or_else(none)
    }

    pub(super) fn show(&self, name: &RepositoryName, client: Option<&str>) -> Result<(), Failure> {
        let found = &self.find(name)?;
        self.warn_of_old_paths(found);
        let Some(client) = client else { return self.print(found, || with_setup(found)) };
        let setup = found.setup.iter().find(|it| it.client == client).ok_or_else(|| {
            let clients: Vec<_> = found.setup.iter().map(|it| &*it.client).collect();
            Failure::usage(format!(
                "unknown client {client:?}: expected one of {}",
                clients.join(", ")
            ))
        })?;
        self.print(setup, || format!("{}\n", setup.lines))
    }

    /// Only administrators see old paths, and may ask for their state.
    fn warn_of_old_paths(&self, repository: &Repository) {
        let paths = &repository.sources.old_paths;
        if !paths.is_empty()
            && let Ok(status) = self.call(&repository.name, &GetRepositorySources { name: None })
        {
            let is_about_path = |warning: &&String| paths.iter().any(|it| warning.contains(it));
            status.warnings.iter().filter(is_about_path).for_each(|it| output::warn(it));
        }
    }

    pub(super) fn set(
        &self,
        name: &RepositoryName,
        terms: &RepositoryOptions,
        edits: &EditOptions,
    ) -> Result<(), Failure> {
        let change = ChangeRepository { edits: edits.edits()?, ..terms.change()? };
        let replaced = lists::replaced(&change);
        // If the repository cannot be found, the change itself says why.
        let before = if replaced.is_empty() { None } else { self.find(name).ok() };
        let changed = self.call(name, &change)?;
        if let Some(before) = &before {
            for list in replaced {
                lists::note_dropped(list, before, &changed);
            }
        }
        self.report_saved(&changed, &change);
        self.print(&changed, || facts(&changed))
    }

    pub(super) fn set_replica(&self, name: &RepositoryName, replica: bool) -> Result<(), Failure> {
        let changed = self.call(name, &SetRepositoryReplica { replica })?;
        let role = if replica { "a read-only replica" } else { "writable at this site" };
        self.print(&changed, || format!("Repository {name} is {role}.\n"))
    }

    pub(super) fn reserve(
        &self,
        name: &RepositoryName,
        account: &AccountName,
    ) -> Result<(), Failure> {
        self.call(name, &ReserveRepositoryName { account: account.clone() })?;
        self.done(&format!("Reserved the name {name} for the account {account}."))
    }

    pub(super) fn verify(&self, name: &RepositoryName) -> Result<(), Failure> {
        self.walk(name, |sum| counted(sum, "verified"), |after| VerifyRepository { after })
    }

    pub(super) fn reindex(&self, name: &RepositoryName) -> Result<(), Failure> {
        self.walk(name, |sum| counted(sum, "written"), |after| ReindexRepository { after })
    }

    pub(super) fn purge(&self, name: &RepositoryName) -> Result<(), Failure> {
        let describe = |sum: &Checked| match (&sum.next, sum.problems.len()) {
            (Some(_), _) => "Purging deleted packages".to_owned(),
            (None, 0) => "Purged all deleted packages. Their space is reclaimed in the background."
                .to_owned(),
            (None, _) => {
                "Some deleted packages could not be purged: try again in a minute.".to_owned()
            }
        };
        self.walk(name, describe, |after| PurgeRepository { after, dry_run: false })
    }

    pub(super) fn preview_purge(&self, name: &RepositoryName) -> Result<(), Failure> {
        let progress = |_: &Checked| "Looking for deleted packages".to_owned();
        let sum = self.add_up(name, progress, |after| PurgeRepository { after, dry_run: true })?;
        sum.problems.iter().for_each(|problem| output::warn(problem));
        let what = match sum.objects {
            0 => "the files of deleted versions".to_owned(),
            blobs => format!("{} ({})", count(blobs, "unreferenced blob"), bytes(sum.bytes)),
        };
        let what = format!("{what} in repository {name}");
        self.would_delete_items(what, sum.listed.clone(), sum.objects, &sum)?;
        check_no_problems(name, &sum)
    }

    /// Takes all steps, and prints their sum.
    fn walk<E: Endpoint<At = RepositoryName, Answer = Checked>>(
        &self,
        name: &RepositoryName,
        describe: impl Fn(&Checked) -> String,
        step: impl Fn(Option<String>) -> E,
    ) -> Result<(), Failure> {
        let sum = self.add_up(name, &describe, step)?;
        let problems = sum.problems.iter().map(|problem| one_line(problem) + "\n");
        self.print(&sum, || problems.collect::<String>() + &describe(&sum) + "\n")?;
        check_no_problems(name, &sum)
    }

    fn add_up<E: Endpoint<At = RepositoryName, Answer = Checked>>(
        &self,
        name: &RepositoryName,
        describe: impl Fn(&Checked) -> String,
        step: impl Fn(Option<String>) -> E,
    ) -> Result<Checked, Failure> {
        let (runtime, client) = (runtime()?, self.server.client()?.with_timeout(STEP_TIMEOUT));
        let (mut sum, mut line) = (Checked::default(), ProgressLine::new());
        loop {
            let done = client.call(&runtime, name, &step(sum.next.take()))?;
            (sum.packages, sum.objects) =
                (sum.packages + done.packages, sum.objects + done.objects);
            (sum.bytes, sum.next) = (sum.bytes + done.bytes, done.next);
            sum.problems.extend(done.problems);
            sum.listed.extend(done.listed);
            if sum.next.is_none() {
                return Ok(sum);
            }
            line.show(&describe(&sum));
        }
    }
}

fn check_no_problems(name: &RepositoryName, sum: &Checked) -> Result<(), Failure> {
    match sum.problems.len() {
        0 => Ok(()),
        found => Err(Failure::found(format!(
            "{} found in repository {name}",
            count(found as u64, "problem")
        ))),
    }
}

fn counted(sum: &Checked, verb: &str) -> String {
    format!("{} packages; {} objects {verb}, {}", sum.packages, sum.objects, bytes(sum.bytes))
}

fn readers(repository: &Repository) -> &'static str {
    match (repository.public, repository.replica) {
        (true, false) => "public",
        (false, false) => "private",
        (true, true) => "public, read-only replica",
        (false, true) => "private, read-only replica",
    }
}

/// As comments of a shell, so that all can be pasted.
fn facts(it: &Repository) -> String {
    let Repository { name, format, url, bucket, prefix, .. } = it;
    let has_schema = Capabilities::of(*format).has_schema;
    let replace = match (it.replace, has_schema) {
        (true, true) => "can be overwritten if the schema allows it",
        (true, false) => "can be overwritten",
        (false, _) => "are immutable",
    };
    let mut text = format!("# {name}: {format}, {}, at {url}\n", readers(it));
    for host in &it.hosts {
        let _ = writeln!(text, "# also at the root of {host}");
    }
    let largest = bytes(it.largest_file) + if has_schema { " or the schema's limit" } else { "" };
    if it.kind != RepositoryKind::Group {
        let _ = writeln!(
            text,
            "# objects in s3://{bucket}/{prefix}; versions {replace}; files up to {largest}"
        );
    }
    text + &settings::comments(it)
}

pub(super) fn with_setup(repository: &Repository) -> String {
    let mut text = facts(repository);
    text += "# These commands read your access key from the environment; to set it, run: eval \"$(coffer env)\"\n";
    for setup in &repository.setup {
        let _ = write!(text, "\n# {}\n{}\n", setup.client, setup.lines);
    }
    text
}
