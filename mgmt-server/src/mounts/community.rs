//! Mounts the endpoints for owners, aliases, trusted keys, comments and stars.

use coffer_mgmt_api as api;

use super::Routes;

pub(super) fn mount(routes: &mut Routes) {
    routes.mount::<api::SetPackageRole>();
    routes.mount::<api::GetNamespace>();
    routes.mount::<api::SetNamespaceMember>();
    routes.mount::<api::ListAliases>();
    routes.mount::<api::SetAlias>();
    routes.mount::<api::DeleteAlias>();
    routes.mount::<api::GetAliasHistory>();
    routes.mount::<api::ListAliasProposals>();
    routes.mount::<api::ProposeAlias>();
    routes.mount::<api::VoteOnAliasProposal>();
    routes.mount::<api::CloseAliasProposal>();
    routes.mount::<api::ListTrustedKeys>();
    routes.mount::<api::TrustKey>();
    routes.mount::<api::DistrustKey>();
    routes.mount::<api::ListComments>();
    routes.mount::<api::PostComment>();
    routes.mount::<api::EditComment>();
    routes.mount::<api::DeleteComment>();
    routes.mount::<api::GetStars>();
    routes.mount::<api::SetStar>();
    routes.mount::<api::ListDependents>();
}
