//! Owners, aliases, trusted keys, comments and stars. The registries authorize each call.

use coffer_mgmt_api::{
    CloseAliasProposal, DeleteAlias, DeleteComment, DistrustKey, EditComment, GetAliasHistory,
    GetNamespace, GetStars, ListAliasProposals, ListAliases, ListComments, ListDependents,
    ListTrustedKeys, PostComment, ProposeAlias, SetAlias, SetNamespaceMember, SetPackageRole,
    SetStar, TrustKey, VoteOnAliasProposal,
};
use coffer_package_registries::end_of_dry_run;

use crate::api::Api;
use crate::failure::Failure;
use crate::revision;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for SetPackageRole {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name, user, role } = &asked.what;
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        Ok(Reply::new(community.set_role(name, user, *role).await?))
    }
}

impl Handled for GetNamespace {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { namespace } = &asked.what;
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        Ok(Reply::new(community.namespace(namespace).await?))
    }
}

impl Handled for SetNamespaceMember {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { namespace, user, member } = &asked.what;
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        Ok(Reply::new(community.set_member(namespace, user, *member).await?))
    }
}

impl Handled for ListAliases {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { package, after } = &asked.what;
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        let page = community.aliases(package.as_deref(), after.as_deref()).await?;
        Ok(Reply::with_revision(revision::digest(&page), page))
    }
}

impl Handled for SetAlias {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { alias, package, replace } = &asked.what;
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        Ok(Reply::new(community.set_alias(alias, package, *replace).await?))
    }
}

impl Handled for DeleteAlias {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { alias, dry_run } = &asked.what;
        let community =
            api.registries.dry_run_if(*dry_run).community(&asked.caller(), &asked.at)?;
        end_of_dry_run(community.delete_alias(alias).await)?;
        Ok(Reply::new(()))
    }
}

impl Handled for GetAliasHistory {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { alias } = &asked.what;
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        Ok(Reply::new(community.alias_history(alias).await?))
    }
}

impl Handled for ListAliasProposals {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        Ok(Reply::new(community.proposals().await?))
    }
}

impl Handled for ProposeAlias {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { alias, package, reason } = &asked.what;
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        Ok(Reply::new(community.propose(alias, package, reason).await?))
    }
}

impl Handled for VoteOnAliasProposal {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { id, vote } = &asked.what;
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        Ok(Reply::new(community.vote(*id, *vote).await?))
    }
}

impl Handled for CloseAliasProposal {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { id, accept } = &asked.what;
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        community.close_proposal(*id, *accept).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for ListTrustedKeys {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        Ok(Reply::new(community.trusted_keys().await?))
    }
}

impl Handled for TrustKey {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { fingerprint, label } = &asked.what;
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        Ok(Reply::new(community.trust(fingerprint, label).await?))
    }
}

impl Handled for DistrustKey {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { fingerprint, dry_run } = &asked.what;
        let community =
            api.registries.dry_run_if(*dry_run).community(&asked.caller(), &asked.at)?;
        end_of_dry_run(community.distrust(fingerprint).await)?;
        Ok(Reply::new(()))
    }
}

impl Handled for ListComments {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name } = &asked.what;
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        Ok(Reply::new(community.comments(name).await?))
    }
}

impl Handled for PostComment {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name, text, parent } = &asked.what;
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        Ok(Reply::new(community.post_comment(name, text, *parent).await?))
    }
}

impl Handled for EditComment {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name, id, text } = &asked.what;
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        Ok(Reply::new(community.edit_comment(name, *id, text).await?))
    }
}

impl Handled for DeleteComment {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name, id, dry_run } = &asked.what;
        let community =
            api.registries.dry_run_if(*dry_run).community(&asked.caller(), &asked.at)?;
        end_of_dry_run(community.delete_comment(name, *id).await)?;
        Ok(Reply::new(()))
    }
}

impl Handled for GetStars {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name } = &asked.what;
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        Ok(Reply::new(community.stars(name).await?))
    }
}

impl Handled for SetStar {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name, starred } = &asked.what;
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        Ok(Reply::new(community.set_star(name, *starred).await?))
    }
}

impl Handled for ListDependents {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name, version } = &asked.what;
        let community = api.registries.community(&asked.caller(), &asked.at)?;
        Ok(Reply::new(community.dependents(name, version.as_deref()).await?))
    }
}
