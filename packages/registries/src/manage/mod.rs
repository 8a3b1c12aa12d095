//! What people do with repositories and packages, through the management API. Each call decides
//! itself whether its caller may.

mod advisories;
mod check;
mod check_documents;
mod cleanup;
mod community;
mod declarative;
mod deletion;
mod list_edits;
pub(crate) mod old_paths;
mod packages;
mod pattern_warnings;
mod patterns;
mod promotion;
mod release;
mod repositories;
mod search;
mod settings;
mod signing_keys;
mod source_settings;
mod sources;
mod status;
mod upkeep;
mod usage;

use std::sync::Arc;

use coffer_access::{ApiHeaders, Principal, Sent};
use coffer_types::RepositoryName;

pub use self::advisories::{AdvisoryChange, BlockingPreview};
pub use self::check::Check;
pub use self::community::Community;
pub use self::deletion::{Contents, Disposal};
pub use self::packages::VersionRef;
pub use self::promotion::CopiedVersion;
pub use self::repositories::{NewRepository, Saved};
pub use self::search::PackageSearch;
pub(crate) use self::status::Sizes;
pub use self::usage::RegistryMetrics;
use crate::failure::Failure;
use crate::registries::Registries;
use crate::store::RepositoryCaller;

/// Who calls, and from where.
#[derive(Clone, Debug)]
pub struct Caller {
    /// Who it is.
    pub principal: Principal,
    /// When and from where.
    pub sent: Sent,
    /// The headers that policies may ask for.
    pub headers: ApiHeaders,
}

impl Caller {
    pub(crate) fn sender(&self) -> (Principal, Sent, ApiHeaders) {
        (self.principal.clone(), self.sent.clone(), self.headers.clone())
    }
}

impl Registries {
    /// For a dry run, registries whose deletions stop before their first change. Pass the result of
    /// one to [`end_of_dry_run`](crate::end_of_dry_run).
    #[must_use]
    pub fn dry_run_if(&self, is_dry_run: bool) -> Self {
        let shared = if is_dry_run { &self.dry_run } else { &self.shared };
        Self { shared: Arc::clone(shared), dry_run: Arc::clone(&self.dry_run) }
    }

    fn asker(&self, caller: &Caller, name: &RepositoryName) -> Result<RepositoryCaller, Failure> {
        let caller = self.caller_of_any_account(caller, name)?;
        let repository = &caller.repository;
        // Its schema decides what a declarative repository shows to the public, and may list nothing.
        if caller.capabilities().has_schema && repository.terms.is_public {
            caller.require_owner_account()?;
        }
        Ok(caller)
    }

    fn caller_of_any_account(
        &self,
        caller: &Caller,
        name: &RepositoryName,
    ) -> Result<RepositoryCaller, Failure> {
        let none = || format!("there is no repository {name}: see `coffer registry list`");
        let repository = self.shared.access.repository(name.as_str());
        let repository = repository.ok_or_else(|| Failure::not_found(none()))?;
        let caller = RepositoryCaller::new(&self.shared, repository, caller.sender());
        caller.reject_outside_guest()?;
        Ok(caller)
    }
}
