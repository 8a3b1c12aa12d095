//! Owners, aliases, trusted keys, comments and stars, for the management API.

use coffer_package_types::{
    Alias, AliasHistory, AliasProposal, AliasProposals, Aliases, Comment, Comments, Namespace,
    PackageOwners, PackageRole, SearchResults, Stars, TrustedKey, TrustedKeys, Vote,
};
use coffer_types::RepositoryName;
use futures::future::BoxFuture;

use super::Caller;
use crate::community::{Feature, aliases, comments, dependents, keys, proposals, stars};
use crate::failure::Failure;
use crate::package::{self, namespace};
use crate::registries::Registries;
use crate::store::RepositoryCaller;

const NAMESPACES: Feature =
    Feature { name: "namespaces", is_supported: |format| format.has_namespaces };

/// The community features of one repository, for one caller. Each method authorizes that caller.
pub struct Community {
    caller: RepositoryCaller,
}

impl Registries {
    /// Opens the community features of a repository.
    pub fn community(&self, caller: &Caller, name: &RepositoryName) -> Result<Community, Failure> {
        Ok(Community { caller: self.asker(caller, name)? })
    }
}

impl Community {
    /// Gives a user a role in a package, or removes them.
    pub fn set_role<'a>(
        &'a self,
        name: &'a str,
        user: &'a str,
        role: Option<PackageRole>,
    ) -> BoxFuture<'a, Result<PackageOwners, Failure>> {
        Box::pin(package::set_role(&self.caller, name, user, role))
    }

    /// The members of a namespace.
    pub fn namespace<'a>(
        &'a self,
        namespace: &'a str,
    ) -> BoxFuture<'a, Result<Namespace, Failure>> {
        Box::pin(
            async move { namespace::get(&self.caller, &self.parse_namespace(namespace)?).await },
        )
    }

    /// Adds or removes a member of a namespace.
    pub fn set_member<'a>(
        &'a self,
        namespace: &'a str,
        user: &'a str,
        member: bool,
    ) -> BoxFuture<'a, Result<Namespace, Failure>> {
        Box::pin(async move {
            namespace::set_member(&self.caller, &self.parse_namespace(namespace)?, user, member)
                .await
        })
    }

    /// A page of all aliases, or of those of one package.
    pub fn aliases<'a>(
        &'a self,
        package: Option<&'a str>,
        after: Option<&'a str>,
    ) -> BoxFuture<'a, Result<Aliases, Failure>> {
        Box::pin(async move {
            let mut page = aliases::list(&self.caller, package, after).await?;
            for alias in &mut page.aliases {
                alias.may_change = aliases::may_change(&self.caller, &alias.package).await?;
                coffer_http_common::yield_now().await;
            }
            Ok(page)
        })
    }

    /// Points an alias to a package. Only with `replace` is it moved from another one.
    pub fn set_alias<'a>(
        &'a self,
        alias: &'a str,
        package: &'a str,
        replace: bool,
    ) -> BoxFuture<'a, Result<Alias, Failure>> {
        Box::pin(async move { Ok(aliases::set(&self.caller, alias, package, replace).await?) })
    }

    /// Deletes an alias.
    pub fn delete_alias<'a>(&'a self, alias: &'a str) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(aliases::delete(&self.caller, alias))
    }

    /// The recent changes of an alias.
    pub fn alias_history<'a>(
        &'a self,
        alias: &'a str,
    ) -> BoxFuture<'a, Result<AliasHistory, Failure>> {
        Box::pin(aliases::history(&self.caller, alias))
    }

    /// The open alias proposals.
    pub fn proposals(&self) -> BoxFuture<'_, Result<AliasProposals, Failure>> {
        Box::pin(proposals::list(&self.caller))
    }

    /// Proposes to point an alias to a package.
    pub fn propose<'a>(
        &'a self,
        alias: &'a str,
        package: &'a str,
        reason: &'a str,
    ) -> BoxFuture<'a, Result<AliasProposal, Failure>> {
        Box::pin(proposals::propose(&self.caller, alias, package, reason))
    }

    /// Casts, changes or withdraws the caller's vote.
    pub fn vote(
        &self,
        id: u64,
        vote: Option<Vote>,
    ) -> BoxFuture<'_, Result<AliasProposal, Failure>> {
        Box::pin(proposals::vote(&self.caller, id, vote))
    }

    /// Accepts or rejects a proposal.
    pub fn close_proposal(&self, id: u64, accept: bool) -> BoxFuture<'_, Result<(), Failure>> {
        Box::pin(proposals::close(&self.caller, id, accept))
    }

    /// The trusted signing keys.
    pub fn trusted_keys(&self) -> BoxFuture<'_, Result<TrustedKeys, Failure>> {
        Box::pin(keys::list(&self.caller))
    }

    /// Trusts a signing key.
    pub fn trust<'a>(
        &'a self,
        fingerprint: &'a str,
        label: &'a str,
    ) -> BoxFuture<'a, Result<TrustedKey, Failure>> {
        Box::pin(keys::trust(&self.caller, fingerprint, label))
    }

    /// Stops trusting a signing key.
    pub fn distrust<'a>(&'a self, fingerprint: &'a str) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(keys::distrust(&self.caller, fingerprint))
    }

    /// The comments on a package.
    pub fn comments<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Comments, Failure>> {
        Box::pin(comments::list(&self.caller, name))
    }

    /// Posts a comment or a reply.
    pub fn post_comment<'a>(
        &'a self,
        name: &'a str,
        text: &'a str,
        parent: Option<u64>,
    ) -> BoxFuture<'a, Result<Comment, Failure>> {
        Box::pin(comments::post(&self.caller, name, text, parent))
    }

    /// Edits one of the caller's comments.
    pub fn edit_comment<'a>(
        &'a self,
        name: &'a str,
        id: u64,
        text: &'a str,
    ) -> BoxFuture<'a, Result<Comment, Failure>> {
        Box::pin(comments::edit(&self.caller, name, id, text))
    }

    /// Deletes a comment.
    pub fn delete_comment<'a>(
        &'a self,
        name: &'a str,
        id: u64,
    ) -> BoxFuture<'a, Result<(), Failure>> {
        Box::pin(comments::delete(&self.caller, name, id))
    }

    /// The stars of a package.
    pub fn stars<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Stars, Failure>> {
        Box::pin(stars::get(&self.caller, name))
    }

    /// Stars or unstars a package.
    pub fn set_star<'a>(
        &'a self,
        name: &'a str,
        starred: bool,
    ) -> BoxFuture<'a, Result<Stars, Failure>> {
        Box::pin(stars::set(&self.caller, name, starred))
    }

    /// The first packages that deleting a package or version would break.
    pub fn dependents<'a>(
        &'a self,
        name: &'a str,
        version: Option<&'a str>,
    ) -> BoxFuture<'a, Result<SearchResults, Failure>> {
        Box::pin(async move {
            let package = self.caller.format().package(name)?;
            self.caller.read(Some(&package))?;
            let version = version.map(|version| self.caller.format().stored_version(version));
            dependents::list(&self.caller, &package, version).await
        })
    }

    fn parse_namespace(&self, name: &str) -> Result<String, Failure> {
        NAMESPACES.require(&self.caller)?;
        self.caller.format().namespace(name)
    }
}
