//! `coffer registry schema`: the schemas of declarative repositories.

use std::fmt::Write;
use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};

use clap::Subcommand;
use coffer_cli_common::failure::{Failure, unreadable};
use coffer_cli_common::text_file::{ReadError, read_bytes};
use coffer_cli_common::units::count;
use coffer_mgmt_api::{
    CheckSchema, GetRepositoryOpenApi, GetSchema, ListSchemaTemplates, LoadSchema,
    MergeSchemaTemplate, PreviewRetention, SchemaProblem, SchemaReport, SchemaTemplate,
    SchemaTemplates,
};
use coffer_types::{RepositoryName, text_file};

use super::{RegistryArgs, RepositoryArg, one_line};
use crate::prompt::{Confirmation, input_name, is_standard_stream, read_input};
use crate::remote::edit;
use crate::remote::server_code::INSTALLED;
use crate::table::table;
use crate::{output, terminal};

#[derive(Subcommand)]
pub(super) enum SchemaCommand {
    /// Check a schema without a server; exit code 3 if it is invalid
    Check {
        /// Schema file; - reads standard input
        file: PathBuf,
    },
    /// Replace a repository's schema; it takes effect with the next request
    Load {
        #[command(flatten)]
        repository: RepositoryArg,
        /// Schema file; - reads standard input
        file: PathBuf,
        /// Fail unless the stored schema has this ETag, which `schema export --json` prints
        #[arg(long, value_name = "ETAG")]
        if_match: Option<String>,
        #[command(flatten)]
        confirmation: Confirmation,
    },
    /// Print a repository's schema exactly as it was loaded
    Export(RepositoryArg),
    /// Describe a repository's entities, storage, routes, scopes and state in plain words
    #[command(name = "show")]
    Describe(RepositoryArg),
    /// Print the OpenAPI document of a repository's routes
    Openapi(RepositoryArg),
    /// Print the schema of new repositories, without a server
    Default,
    /// List the templates for parts of a schema, or print one, without a server
    Template {
        /// Template name; omit it to list all templates
        kind: Option<String>,
    },
    /// Add a filled template to a repository's schema
    Add {
        #[command(flatten)]
        repository: RepositoryArg,
        /// Template name
        kind: String,
        /// The filled template; - reads standard input
        file: PathBuf,
    },
}

impl RegistryArgs {
    pub(super) fn schema(&self, command: &SchemaCommand) -> Result<(), Failure> {
        match command {
            SchemaCommand::Check { file } => self.check_schema(file),
            SchemaCommand::Load { repository, file, if_match, confirmation } => {
                let document = self.valid_schema(file)?;
                let change = PreviewRetention { document: Some(document.clone()), unfollow: false };
                self.confirm_retention(&repository.name, &change, *confirmation)?;
                let request = LoadSchema { document, if_match: if_match.clone() };
                self.load_schema(&repository.name, &request)
            }
            SchemaCommand::Export(repository) => {
                let stored = self.call(&repository.name, &GetSchema {})?;
                if self.json {
                    return output::print(&output::json(&stored));
                }
                print_document(&stored.document)
            }
            SchemaCommand::Describe(repository) => self.describe(&repository.name),
            SchemaCommand::Openapi(repository) => {
                let document = self.call(&repository.name, &GetRepositoryOpenApi {})?.document;
                print_document(&(document + "\n"))
            }
            SchemaCommand::Default => print_document(&self.templates()?.default_schema),
            SchemaCommand::Template { kind } => self.template(kind.as_deref()),
            SchemaCommand::Add { repository, kind, file } => {
                self.add_template(&repository.name, kind, file)
            }
        }
    }

    /// Reads a schema and lets the server check it, in order to print each problem on its own line.
    pub(super) fn valid_schema(&self, file: &Path) -> Result<String, Failure> {
        let request = CheckSchema { document: read_document(file)? };
        require_valid(&self.call(&(), &request)?, &input_name(file))?;
        Ok(request.document)
    }

    fn check_schema(&self, file: &Path) -> Result<(), Failure> {
        let document = read_document(file)?;
        let report = match INSTALLED.get() {
            Some(code) => (code.schema_report)(document.as_bytes()),
            None => self.call(&(), &CheckSchema { document })?,
        };
        self.print(&report, || {
            let rows = report.categories.iter().map(|category| {
                let result = match (category.checked, category.passed) {
                    (false, _) => "skipped",
                    (true, true) => "pass",
                    (true, false) => "FAIL",
                };
                [category.name.clone(), result.to_owned()]
            });
            let mut text = table(["CATEGORY", "RESULT"], rows);
            for (label, findings) in [("error", &report.problems), ("warning", &report.warnings)] {
                for finding in findings {
                    let _ = writeln!(text, "{label}: {}", line(finding));
                }
            }
            text
        })?;
        if report.valid {
            return Ok(());
        }
        let problems = count(report.problems.len() as u64, "problem");
        Err(Failure::found(format!("{problems} found in {}", input_name(file))))
    }

    fn load_schema(&self, name: &RepositoryName, request: &LoadSchema) -> Result<(), Failure> {
        let stored = self.call(name, request)?;
        self.test_saved(name);
        self.print(&stored, || format!("Loaded the schema of repository {name}.\n"))
    }

    /// The full `coffer` has them, and the client asks its server.
    fn templates(&self) -> Result<SchemaTemplates, Failure> {
        match INSTALLED.get() {
            Some(code) => Ok((code.schema_templates)()),
            None => self.call(&(), &ListSchemaTemplates {}),
        }
    }

    fn template(&self, kind: Option<&str>) -> Result<(), Failure> {
        let all = self.templates()?;
        let Some(kind) = kind else {
            let row = |it: &SchemaTemplate| [it.kind.clone(), it.description.clone()];
            return self.print(&all, || table(["NAME", "ADDS"], all.templates.iter().map(row)));
        };
        let found =
            all.templates.iter().find(|template| template.kind == kind).ok_or_else(|| {
                let kinds: Vec<_> = all.templates.iter().map(|template| &*template.kind).collect();
                let kinds = kinds.join(", ");
                Failure::usage(format!("unknown template {kind:?}: expected one of {kinds}"))
            })?;
        print_document(&found.document)
    }

    fn add_template(&self, name: &RepositoryName, kind: &str, file: &Path) -> Result<(), Failure> {
        let fragment = read_document(file)?;
        edit::retry(|| {
            let (fragment, stored) = (fragment.clone(), self.call(name, &GetSchema {})?);
            let request =
                MergeSchemaTemplate { document: stored.document, kind: kind.to_owned(), fragment };
            let merged = self.call(&(), &request)?;
            require_valid(&merged.report, &format!("the schema with {}", input_name(file)))?;
            self.load_schema(
                name,
                &LoadSchema { document: merged.document, if_match: Some(stored.etag) },
            )
        })
    }
}

/// Reads a file unchanged if it is UTF-8, so that an export has the same bytes.
fn read_document(file: &Path) -> Result<String, Failure> {
    if is_standard_stream(file) {
        return Ok(read_input(file)?.to_string());
    }
    let bytes = read_bytes(file).map_err(|error| Failure::usage(unreadable(file, &error)))?;
    match str::from_utf8(&bytes) {
        // UTF-16 without a byte order mark can be valid UTF-8.
        Ok(text) if !text.contains('\0') => Ok(text.to_owned()),
        _ => text_file::decode(&bytes)
            .map_err(|error| Failure::usage(ReadError::from(error).describe(file))),
    }
}

/// Prints a document unchanged, except to a terminal.
fn print_document(text: &str) -> Result<(), Failure> {
    if io::stdout().is_terminal() {
        return output::print(&terminal::lines(text));
    }
    output::print(text)
}

fn require_valid(report: &SchemaReport, subject: &str) -> Result<(), Failure> {
    for warning in &report.warnings {
        output::warn(&line(warning));
    }
    for problem in &report.problems {
        output::note(&format!("coffer: {}", line(problem)));
    }
    if report.valid {
        return Ok(());
    }
    let problems = count(report.problems.len() as u64, "problem");
    Err(Failure::failed(format!("{subject} has {problems}: nothing was changed")))
}

fn line(SchemaProblem { check, path, message, remedy }: &SchemaProblem) -> String {
    one_line(&format!("{check} at {path}: {message}; {remedy}"))
}
