//! The entry to the calls that only declarative repositories have.

use coffer_repo_schema::builtin::{self, TemplateKind};
use coffer_repo_schema::{Report, check_report};
use coffer_types::RepositoryName;
use futures::future::BoxFuture;

use super::Caller;
use crate::declarative::manage::DeclarativeRepository;
use crate::failure::Failure;
use crate::registries::Registries;

impl Registries {
    /// Opens a declarative repository for a caller.
    pub fn declarative(
        &self,
        caller: &Caller,
        name: &RepositoryName,
    ) -> Result<DeclarativeRepository, Failure> {
        DeclarativeRepository::new(self.asker(caller, name)?)
    }

    /// Checks a schema, on one of the few threads that all callers share.
    pub fn check_schema(&self, document: String) -> BoxFuture<'_, Result<Report, Failure>> {
        Box::pin(self.shared.blocking(move || check_report(document.as_bytes())))
    }

    /// The schema `document` with a filled template added. The result is not checked.
    pub fn merge_template(
        &self,
        document: String,
        kind: TemplateKind,
        fragment: String,
    ) -> BoxFuture<'_, Result<String, Failure>> {
        Box::pin(async move {
            let merge = move || builtin::add(document.as_bytes(), kind, fragment.as_bytes());
            let merged = self.shared.blocking(merge).await?;
            let merged = merged.map_err(|error| Failure::invalid(error.to_string()))?;
            Ok(String::from_utf8(merged).expect("JSON is UTF-8"))
        })
    }
}
