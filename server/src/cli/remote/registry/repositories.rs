//! The commands about whole repositories.

use std::fmt::Write;
use std::time::Duration;

use coffer_mgmt_api::{
    ChangeRepository, CreateRepository, DeleteRepository, Endpoint, LeftObjects, ListRepositories,
    PurgeRepository, ReindexRepository, Repository, VerifyRepository,
};
use coffer_types::RepositoryName;
use coffer_types::package::Checked;

use super::{RegistryArgs, RepositoryOptions, one_line, printable};
use crate::cli::remote::backup_job::ProgressLine;
use crate::cli::remote::runtime;
use crate::failure::Failure;
use crate::units::bytes;

/// Time for a step of verifying, which reads at least one whole package or layer.
const STEP_TIMEOUT: Duration = Duration::from_hours(6);

impl RepositoryOptions {
    pub(super) fn change(&self) -> ChangeRepository {
        let named = |all: &Vec<String>| all.iter().filter(|it| !it.is_empty()).cloned().collect();
        ChangeRepository {
            public: self.public,
            replace: self.replace,
            largest_file: self.largest_file.map(|bytes| bytes as u64),
            hosts: self.host.as_ref().map(named),
        }
    }
}

impl RegistryArgs {
    pub(super) fn create(&self, request: &CreateRepository) -> Result<(), Failure> {
        let made = self.call(&(), request)?;
        self.print(&made, || with_setup(&made))
    }

    pub(super) fn list(&self) -> Result<(), Failure> {
        let all = self.call(&(), &ListRepositories {})?;
        let width = all.repositories.iter().map(|it| it.name.as_str().len()).max();
        let Some(width) = width else {
            let none = "There is no repository yet: coffer registry create NAME --format FORMAT\n";
            return self.print(&all, || none.to_owned());
        };
        let line = |it: &Repository| {
            let (name, format) = (it.name.as_str(), it.format.as_str());
            format!("{name:width$}  {format:5}  {:7}  {}\n", readers(it), it.url)
        };
        self.print(&all, || all.repositories.iter().map(line).collect())
    }

    pub(super) fn find(&self, name: &RepositoryName) -> Result<Repository, Failure> {
        let all = self.call(&(), &ListRepositories {})?.repositories;
        let none =
            || Failure::failed(format!("there is no repository {name}: see coffer registry list"));
        all.into_iter().find(|it| it.name == *name).ok_or_else(none)
    }

    pub(super) fn show(&self, name: &RepositoryName, client: Option<&str>) -> Result<(), Failure> {
        let found = &self.find(name)?;
        let Some(client) = client else { return self.print(found, || with_setup(found)) };
        let setup = found.setup.iter().find(|it| it.client == client).ok_or_else(|| {
            let clients: Vec<_> = found.setup.iter().map(|it| &*it.client).collect();
            Failure::usage(format!("the clients of {name} are {}", clients.join(", ")))
        })?;
        self.print(setup, || format!("{}\n", setup.lines))
    }

    pub(super) fn set(
        &self,
        name: &RepositoryName,
        terms: &RepositoryOptions,
    ) -> Result<(), Failure> {
        let changed = self.call(name, &terms.change())?;
        self.print(&changed, || facts(&changed))
    }

    pub(super) fn delete(
        &self,
        name: &RepositoryName,
        objects: Option<&str>,
    ) -> Result<(), Failure> {
        let left = |word| if word == "keep" { LeftObjects::Keep } else { LeftObjects::Delete };
        self.call(name, &DeleteRepository { objects: objects.map(left) })?;
        self.done(&format!("The repository {name} is deleted."))
    }

    pub(super) fn verify(&self, name: &RepositoryName) -> Result<(), Failure> {
        self.walk(name, |sum| counted(sum, "verified"), |after| VerifyRepository { after })
    }

    pub(super) fn reindex(&self, name: &RepositoryName) -> Result<(), Failure> {
        self.walk(name, |sum| counted(sum, "written"), |after| ReindexRepository { after })
    }

    pub(super) fn purge(&self, name: &RepositoryName) -> Result<(), Failure> {
        let describe = |sum: &Checked| match (&sum.next, sum.problems.len()) {
            (Some(_), _) => "Removing what was deleted".to_owned(),
            (None, 0) => {
                "All that was deleted is gone; its space returns in the background.".to_owned()
            }
            (None, _) => {
                "Some of what was deleted is still there: try again in a minute.".to_owned()
            }
        };
        self.walk(name, describe, |after| PurgeRepository { after })
    }

    /// Takes all steps, and adds them up.
    fn walk<E: Endpoint<At = RepositoryName, Answer = Checked>>(
        &self,
        name: &RepositoryName,
        describe: impl Fn(&Checked) -> String,
        step: impl Fn(Option<String>) -> E,
    ) -> Result<(), Failure> {
        let (runtime, client) = (runtime()?, self.server.client()?.with_timeout(STEP_TIMEOUT));
        let (mut sum, mut line) = (Checked::default(), ProgressLine::new());
        loop {
            let done =
                runtime.block_on(client.call(name, &step(sum.next.take()))).map_err(printable)?;
            (sum.packages, sum.objects) =
                (sum.packages + done.packages, sum.objects + done.objects);
            (sum.bytes, sum.next) = (sum.bytes + done.bytes, done.next);
            sum.problems.extend(done.problems);
            if sum.next.is_none() {
                break;
            }
            line.show(&describe(&sum));
        }
        drop(line);
        let problems = sum.problems.iter().map(|problem| one_line(problem) + "\n");
        self.print(&sum, || problems.collect::<String>() + &describe(&sum) + "\n")?;
        match sum.problems.len() {
            0 => Ok(()),
            count => Err(Failure::found(format!("problems in the repository {name}: {count}"))),
        }
    }
}

fn counted(sum: &Checked, verb: &str) -> String {
    format!("{} packages; {} objects {verb}, {}", sum.packages, sum.objects, bytes(sum.bytes))
}

fn readers(repository: &Repository) -> &'static str {
    if repository.public { "public" } else { "private" }
}

/// As comments of a shell, so that all can be pasted.
fn facts(it: &Repository) -> String {
    let Repository { name, format, url, bucket, prefix, .. } = it;
    let replace = if it.replace { "may be replaced" } else { "never change" };
    let mut text = format!("# {name}: {format}, {}, at {url}\n", readers(it));
    for host in &it.hosts {
        let _ = writeln!(text, "# also at the root of {host}");
    }
    let largest = bytes(it.largest_file);
    let _ = writeln!(
        text,
        "# objects in s3://{bucket}/{prefix}; versions {replace}; files up to {largest}"
    );
    text
}

fn with_setup(repository: &Repository) -> String {
    let mut text = facts(repository);
    text += "# The lines expect your access key in the shell, as after: eval \"$(coffer env)\"\n";
    for setup in &repository.setup {
        let _ = write!(text, "\n# {}\n{}\n", setup.client, setup.lines);
    }
    text
}
