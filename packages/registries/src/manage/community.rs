//! Owners, aliases, trusted keys, comments and stars, for the management API.

use coffer_package_types::{
    Alias, AliasHistory, AliasProposal, AliasProposals, Aliases, Comment, Comments, Namespace,
    PackageOwners, PackageRole, SearchResults, Stars, TrustedKey, TrustedKeys, Vote,
};
use coffer_types::RepositoryName;

use super::Caller;
use crate::community::{Feature, aliases, comments, dependents, keys, proposals, stars};
use crate::failure::Failure;
use crate::package::{self, namespace};
use crate::registries::Registries;
use crate::store::Asker;

const NAMESPACES: Feature =
    Feature { name: "namespaces", is_supported: |format| format.has_namespaces };

/// The community features of one repository, for one caller. Each method authorizes that caller.
pub struct Community {
    caller: Asker,
}

impl Registries {
    /// Opens the community features of a repository.
    pub fn community(&self, caller: &Caller, name: &RepositoryName) -> Result<Community, Failure> {
        Ok(Community { caller: self.asker(caller, name)? })
    }
}

impl Community {
    /// Gives a user a role in a package, or removes them.
    pub async fn set_role(
        &self,
        name: &str,
        user: &str,
        role: Option<PackageRole>,
    ) -> Result<PackageOwners, Failure> {
        package::set_role(&self.caller, name, user, role).await
    }

    /// The members of a namespace.
    pub async fn namespace(&self, namespace: &str) -> Result<Namespace, Failure> {
        namespace::get(&self.caller, &self.parse_namespace(namespace)?).await
    }

    /// Adds or removes a member of a namespace.
    pub async fn set_member(
        &self,
        namespace: &str,
        user: &str,
        member: bool,
    ) -> Result<Namespace, Failure> {
        namespace::set_member(&self.caller, &self.parse_namespace(namespace)?, user, member).await
    }

    /// A page of all aliases, or of those of one package.
    pub async fn aliases(
        &self,
        package: Option<&str>,
        after: Option<&str>,
    ) -> Result<Aliases, Failure> {
        aliases::list(&self.caller, package, after).await
    }

    /// Points an alias to a package. Only with `replace` is it moved from another one.
    pub async fn set_alias(
        &self,
        alias: &str,
        package: &str,
        replace: bool,
    ) -> Result<Alias, Failure> {
        Ok(aliases::set(&self.caller, alias, package, replace).await?)
    }

    /// Deletes an alias.
    pub async fn delete_alias(&self, alias: &str) -> Result<(), Failure> {
        aliases::delete(&self.caller, alias).await
    }

    /// The recent changes of an alias.
    pub async fn alias_history(&self, alias: &str) -> Result<AliasHistory, Failure> {
        aliases::history(&self.caller, alias).await
    }

    /// The open alias proposals.
    pub async fn proposals(&self) -> Result<AliasProposals, Failure> {
        proposals::list(&self.caller).await
    }

    /// Proposes to point an alias to a package.
    pub async fn propose(
        &self,
        alias: &str,
        package: &str,
        reason: &str,
    ) -> Result<AliasProposal, Failure> {
        proposals::propose(&self.caller, alias, package, reason).await
    }

    /// Casts, changes or withdraws the caller's vote.
    pub async fn vote(&self, id: u64, vote: Option<Vote>) -> Result<AliasProposal, Failure> {
        proposals::vote(&self.caller, id, vote).await
    }

    /// Accepts or rejects a proposal.
    pub async fn close_proposal(&self, id: u64, accept: bool) -> Result<(), Failure> {
        proposals::close(&self.caller, id, accept).await
    }

    /// The trusted signing keys.
    pub async fn trusted_keys(&self) -> Result<TrustedKeys, Failure> {
        keys::list(&self.caller).await
    }

    /// Trusts a signing key.
    pub async fn trust(&self, fingerprint: &str, label: &str) -> Result<TrustedKey, Failure> {
        keys::trust(&self.caller, fingerprint, label).await
    }

    /// Stops trusting a signing key.
    pub async fn distrust(&self, fingerprint: &str) -> Result<(), Failure> {
        keys::distrust(&self.caller, fingerprint).await
    }

    /// The comments on a package.
    pub async fn comments(&self, name: &str) -> Result<Comments, Failure> {
        comments::list(&self.caller, name).await
    }

    /// Posts a comment or a reply.
    pub async fn post_comment(
        &self,
        name: &str,
        text: &str,
        parent: Option<u64>,
    ) -> Result<Comment, Failure> {
        comments::post(&self.caller, name, text, parent).await
    }

    /// Edits one of the caller's comments.
    pub async fn edit_comment(&self, name: &str, id: u64, text: &str) -> Result<Comment, Failure> {
        comments::edit(&self.caller, name, id, text).await
    }

    /// Deletes a comment.
    pub async fn delete_comment(&self, name: &str, id: u64) -> Result<(), Failure> {
        comments::delete(&self.caller, name, id).await
    }

    /// The stars of a package.
    pub async fn stars(&self, name: &str) -> Result<Stars, Failure> {
        stars::get(&self.caller, name).await
    }

    /// Stars or unstars a package.
    pub async fn set_star(&self, name: &str, starred: bool) -> Result<Stars, Failure> {
        stars::set(&self.caller, name, starred).await
    }

    /// The first packages that deleting a package or version would break.
    pub async fn dependents(
        &self,
        name: &str,
        version: Option<&str>,
    ) -> Result<SearchResults, Failure> {
        let package = self.caller.format().package(name)?;
        self.caller.read(Some(&package))?;
        let version = version.map(|version| self.caller.format().stored_version(version));
        dependents::list(&self.caller, &package, version).await
    }

    fn parse_namespace(&self, name: &str) -> Result<String, Failure> {
        NAMESPACES.require(&self.caller)?;
        self.caller.format().namespace(name)
    }
}
