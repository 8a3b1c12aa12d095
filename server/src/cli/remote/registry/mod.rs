//! `coffer registry`: the repositories of a running server, and their packages.

mod packages;
mod repositories;
mod terminal;
mod token;

use clap::{Args, Subcommand};
use coffer_mgmt_api::{CreateRepository, Endpoint};
use coffer_types::{BucketName, InvalidText, PackageFormat, RepositoryName};
use serde::Serialize;

use self::terminal::{escape_json, one_line};
use self::token::TokenArgs;
use super::{RemoteArgs, runtime};
use crate::cli::output;
use crate::failure::Failure;

#[derive(Args)]
pub(crate) struct RegistryArgs {
    #[command(subcommand)]
    command: Command,
    /// Print the response as JSON
    #[arg(long, global = true)]
    json: bool,
    #[command(flatten)]
    server: RemoteArgs,
}

#[derive(Subcommand)]
enum Command {
    /// Create a repository; it is private unless said otherwise
    Create {
        #[arg(value_parser = repository)]
        name: RepositoryName,
        /// files, cargo, npm, pypi or oci
        #[arg(long)]
        format: PackageFormat,
        /// The bucket for its objects; created if it is missing [default: packages]
        #[arg(long, value_parser = |name: &str| BucketName::parse(name))]
        bucket: Option<BucketName>,
        /// What their keys begin with [default: NAME/]
        #[arg(long)]
        prefix: Option<String>,
        /// Serve the packages that lie there already: left by a deleted repository, or restored
        #[arg(long)]
        take_over: bool,
        #[command(flatten)]
        terms: RepositoryOptions,
    },
    /// List the repositories
    List,
    /// Show a repository, with the lines to paste for each client
    Show {
        #[arg(value_parser = repository)]
        name: RepositoryName,
        /// Print only the lines for this one, such as cargo, npm, uv or docker
        #[arg(long)]
        client: Option<String>,
    },
    /// Change who reads a repository, and its limits
    Set {
        #[arg(value_parser = repository)]
        name: RepositoryName,
        #[command(flatten)]
        terms: RepositoryOptions,
    },
    /// Delete a repository
    Delete {
        #[arg(value_parser = repository)]
        name: RepositoryName,
        /// What becomes of its objects, unless it is empty; deleting them cannot be undone
        #[arg(long, value_parser = ["keep", "delete"])]
        objects: Option<String>,
    },
    /// Hash every artifact again; exit code 3 if anything is wrong
    Verify {
        #[arg(value_parser = repository)]
        name: RepositoryName,
    },
    /// Write all that clients read again, from the records of the packages
    Reindex {
        #[arg(value_parser = repository)]
        name: RepositoryName,
    },
    /// Remove all deleted versions, tags and manifests now, to free their space; cannot be undone
    Purge {
        #[arg(value_parser = repository)]
        name: RepositoryName,
        /// Really do it
        #[arg(long, required = true)]
        yes: bool,
    },
    /// Find packages by a part of their name
    Search {
        #[arg(default_value = "")]
        text: String,
        /// Only in this repository
        #[arg(long, value_parser = repository)]
        repository: Option<RepositoryName>,
    },
    /// Show a package with its versions, or an image with its tags
    Package {
        #[arg(value_parser = repository)]
        name: RepositoryName,
        package: String,
    },
    /// Keep a version for those who use it, but let nobody choose it any more
    Yank {
        #[command(flatten)]
        version: VersionArgs,
        /// Why; npm and pip show it
        #[arg(long, default_value = "")]
        reason: String,
        /// Let it be chosen again
        #[arg(long, conflicts_with = "reason")]
        undo: bool,
    },
    /// Delete a version or a tag; it can be restored for a while (packages.keep_deleted)
    Remove(VersionArgs),
    /// Bring a deleted version back, or let a tag name what it has named before
    Restore {
        #[command(flatten)]
        version: VersionArgs,
        /// That of the manifest, or of a file of the version [default: the last that it had before]
        #[arg(long)]
        digest: Option<String>,
    },
    /// Make an access key that publishes one package or reads a repository, and print it as a token
    Token(TokenArgs),
}

#[derive(Args)]
struct RepositoryOptions {
    /// Whether everybody may read it [at first: false]
    #[arg(long)]
    public: Option<bool>,
    /// Whether a version may get other bytes, and a tag move [at first: only for oci]
    #[arg(long)]
    replace: Option<bool>,
    /// The size of a file or layer [at first: 5 GiB; 100 GiB for oci]
    #[arg(long, value_name = "SIZE", value_parser = crate::config::size)]
    largest_file: Option<usize>,
    /// Host name at whose root it answers, too; may be given several times; "" for none
    #[arg(long, value_name = "NAME")]
    host: Option<Vec<String>>,
}

#[derive(Args)]
struct VersionArgs {
    /// The repository
    #[arg(value_parser = repository)]
    name: RepositoryName,
    package: String,
    /// Of an image: a tag, or the digest of a manifest
    version: String,
}

fn repository(name: &str) -> Result<RepositoryName, InvalidText> {
    RepositoryName::parse(name)
}

/// The server's errors may quote the name of a file.
fn printable(error: impl Into<Failure>) -> Failure {
    Failure::failed(one_line(&error.into().to_string()))
}

impl RegistryArgs {
    /// Runs the command.
    pub(crate) fn run(&self) -> Result<(), Failure> {
        match &self.command {
            Command::Create { name, format, bucket, prefix, take_over, terms } => {
                self.create(&CreateRepository {
                    name: name.clone(),
                    format: *format,
                    bucket: bucket.clone(),
                    prefix: prefix.clone(),
                    take_over: *take_over,
                    terms: terms.change(),
                })
            }
            Command::List => self.list(),
            Command::Show { name, client } => self.show(name, client.as_deref()),
            Command::Set { name, terms } => self.set(name, terms),
            Command::Delete { name, objects } => self.delete(name, objects.as_deref()),
            Command::Verify { name } => self.verify(name),
            Command::Reindex { name } => self.reindex(name),
            Command::Purge { name, .. } => self.purge(name),
            Command::Search { text, repository } => self.search(text, repository.clone()),
            Command::Package { name, package } => self.package(name, package),
            Command::Yank { version, reason, undo } => {
                self.yank(version, (!undo).then(|| reason.clone()))
            }
            Command::Remove(version) => self.remove(version),
            Command::Restore { version, digest } => self.restore(version, digest.clone()),
            Command::Token(token) => self.token(token),
        }
    }

    fn call<E: Endpoint>(&self, at: &E::At, request: &E) -> Result<E::Answer, Failure> {
        runtime()?.block_on(self.server.client()?.call(at, request)).map_err(printable)
    }

    /// Prints a response. `text` must pass whatever a publisher wrote through [`one_line`]; this
    /// only makes sure that no other control character than its own line breaks is left.
    fn print(&self, answer: &impl Serialize, text: impl FnOnce() -> String) -> Result<(), Failure> {
        if self.json {
            return output::print(&escape_json(&output::json(answer)));
        }
        output::print(&text().split('\n').map(one_line).collect::<Vec<_>>().join("\n"))
    }

    /// Says that something without a response is done.
    fn done(&self, sentence: &str) -> Result<(), Failure> {
        self.print(&serde_json::json!({"done": sentence}), || one_line(sentence) + "\n")
    }
}
