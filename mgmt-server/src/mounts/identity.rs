//! Mounts the endpoints for sessions, users, groups, roles, policies, access keys and tokens.

use coffer_mgmt_api as api;

use super::Routes;

pub(super) fn mount(routes: &mut Routes) {
    routes.mount::<api::SignIn>();
    routes.mount::<api::SignInByLink>();
    routes.mount::<api::ListSignInProviders>();
    routes.mount::<api::SignOut>();
    routes.mount::<api::GetMe>();
    routes.mount::<api::ListSessions>();
    routes.mount::<api::RevokeSession>();
    routes.mount::<api::CreateSignInLink>();
    routes.mount::<api::ChangePassword>();
    routes.mount::<api::EnrollTotp>();
    routes.mount::<api::ConfirmTotp>();
    routes.mount::<api::DisableTotp>();
    routes.mount::<api::ListUsers>();
    routes.mount::<api::CreateUser>();
    routes.mount::<api::GetUser>();
    routes.mount::<api::ChangeUser>();
    routes.mount::<api::DeleteUser>();
    routes.mount::<api::SetPassword>();
    routes.mount::<api::ResetTotp>();
    routes.mount::<api::ListGroups>();
    routes.mount::<api::CreateGroup>();
    routes.mount::<api::ChangeGroup>();
    routes.mount::<api::DeleteGroup>();
    routes.mount::<api::AddGroupMembers>();
    routes.mount::<api::RemoveGroupMembers>();
    routes.mount::<api::ExportIam>();
    routes.mount::<api::ListPolicies>();
    routes.mount::<api::CreatePolicy>();
    routes.mount::<api::GetPolicy>();
    routes.mount::<api::ListPolicyVersions>();
    routes.mount::<api::ChangePolicy>();
    routes.mount::<api::DeletePolicy>();
    routes.mount::<api::CheckPolicy>();
    routes.mount::<api::ListActions>();
    routes.mount::<api::TryAccess>();
    routes.mount::<api::ListAccessKeys>();
    routes.mount::<api::CreateAccessKey>();
    routes.mount::<api::ChangeAccessKey>();
    routes.mount::<api::RotateAccessKey>();
    routes.mount::<api::DeleteAccessKey>();
    routes.mount::<api::ListRoles>();
    routes.mount::<api::CreateRole>();
    routes.mount::<api::GetRole>();
    routes.mount::<api::ChangeRole>();
    routes.mount::<api::DeleteRole>();
    routes.mount::<api::RevokeRoleSessions>();
    routes.mount::<api::AssumeRole>();
    routes.mount::<api::ListTokens>();
    routes.mount::<api::CreateToken>();
    routes.mount::<api::RevokeToken>();
    routes.mount::<api::ListSigningKeys>();
    routes.mount::<api::RotateSigningKey>();
}
