//! The endpoints for sessions, users, groups, roles, policies, access keys and tokens.

use coffer_types::{AccessKeyId, GroupName, PolicyName, SessionId, UserName};

use crate::{
    AccessKey, AccessKeys, Actions, AddGroupMembers, AssumeRole, ChangeAccessKey, ChangeGroup,
    ChangePassword, ChangePolicy, ChangeRole, ChangeUser, CheckPolicy, CheckedPolicy, ConfirmTotp,
    CreateAccessKey, CreateGroup, CreatePolicy, CreateRole, CreateSignInLink, CreateToken,
    CreateUser, CreatedUser, DeleteAccessKey, DeleteGroup, DeletePolicy, DeleteRole, DeleteUser,
    DisableTotp, EnrollTotp, ExportIam, GetMe, GetPolicy, GetRole, GetUser, Group, Groups,
    IamExport, IamImportReport, ImportMinioIam, ListAccessKeys, ListActions, ListGroups,
    ListPolicies, ListPolicyVersions, ListRoles, ListSessions, ListSignInProviders,
    ListSigningKeys, ListTokens, ListUsers, Me, Needs, NewAccessKey, NewToken, Policies, Policy,
    PolicyVersions, RemoveGroupMembers, ResetTotp, RevokeRoleSessions, RevokeSession, RevokeToken,
    Role, Roles, RotateAccessKey, RotateSigningKey, RotatedAccessKey, Sessions, SetPassword,
    SignIn, SignInByLink, SignInLink, SignInProviders, SignOut, SigningKeys, TemporaryCredentials,
    Tokens, TotpEnrollment, TriedAccess, TryAccess, User, Users,
};

endpoints! {
    SignIn: Post "/api/v1/session", () => 200 Me,
        Needs::Nothing, "Signs in with a user name and password, or an access key";
    SignInByLink: Post "/api/v1/session/link", () => 200 Me,
        Needs::Nothing, "Signs in with a one-time link";
    ListSignInProviders: Get "/api/v1/session/providers", () => 200 SignInProviders,
        Needs::Nothing, "Lists the providers for single sign-on";
    SignOut: Delete "/api/v1/session", () => 204 (),
        Needs::Sender, "Ends the current session";
    GetMe: Get "/api/v1/me", () => 200 Me,
        Needs::Sender, "Returns the caller's identity and permissions";
    ListSessions: Get "/api/v1/sessions", () => 200 Sessions,
        Needs::Action("coffer:ListSessions"), "Lists console sessions, most recent first";
    RevokeSession: Delete "/api/v1/sessions/{session}", SessionId => 204 (),
        Needs::Action("coffer:RevokeSession"), "Revokes a session";
    CreateSignInLink: Post "/api/v1/signin-links", () => 201 SignInLink,
        Needs::Action("coffer:CreateSignInLink"), "Creates a one-time sign-in link";
    ChangePassword: Post "/api/v1/me/password", () => 204 (),
        Needs::Sender, "Changes the caller's password";
    EnrollTotp: Post "/api/v1/me/totp", () => 201 TotpEnrollment,
        Needs::Sender, "Generates a TOTP secret for the caller, and returns it once";
    ConfirmTotp: Post "/api/v1/me/totp/confirm", () => 204 (),
        Needs::Sender, "Turns the caller's two-factor authentication on";
    DisableTotp: Post "/api/v1/me/totp/disable", () => 204 (),
        Needs::Sender, "Turns the caller's two-factor authentication off";
    ListUsers: Get "/api/v1/users", () => 200 Users,
        Needs::Action("iam:ListUsers"), "Lists users with their policies";
    CreateUser: Post "/api/v1/users", () => 201 CreatedUser,
        Needs::Action("iam:CreateUser"), "Creates a user, optionally with grants and an access key";
    GetUser: Get "/api/v1/users/{user}", UserName => 200 User,
        Needs::Action("iam:GetUser"), "Returns a user with the effective policies";
    ChangeUser: Put "/api/v1/users/{user}", UserName => 200 User,
        Needs::Action("iam:UpdateUser"), "Sets a user's status, groups, policies and grants";
    DeleteUser: Delete "/api/v1/users/{user}", UserName => 204 (),
        Needs::Action("iam:DeleteUser"), "Deletes a user with all access keys and sessions";
    SetPassword: Put "/api/v1/users/{user}/password", UserName => 204 (),
        Needs::Action("iam:UpdateLoginProfile"), "Sets a user's password";
    ResetTotp: Delete "/api/v1/users/{user}/totp", UserName => 204 (),
        Needs::Action("iam:DeactivateMFADevice"), "Removes a user's second factor";
    ListGroups: Get "/api/v1/groups", () => 200 Groups,
        Needs::Action("iam:ListGroups"), "Lists groups with their policies";
    CreateGroup: Post "/api/v1/groups", () => 201 Group,
        Needs::Action("iam:CreateGroup"), "Creates a group";
    ChangeGroup: Put "/api/v1/groups/{group}", GroupName => 200 Group,
        Needs::Action("iam:UpdateGroup"), "Sets the policies of a group";
    DeleteGroup: Delete "/api/v1/groups/{group}", GroupName => 204 (),
        Needs::Action("iam:DeleteGroup"), "Deletes a group, but not its members";
    AddGroupMembers: Post "/api/v1/groups/{group}/members", GroupName => 200 Group,
        Needs::Action("iam:AddUserToGroup"), "Adds users to a group";
    RemoveGroupMembers: Post "/api/v1/groups/{group}/members/remove", GroupName => 200 Group,
        Needs::Action("iam:RemoveUserFromGroup"), "Removes users from a group";
    ImportMinioIam: Post "/api/v1/iam-import/minio", () => 200 IamImportReport,
        Needs::Action("iam:CreateUser"), "Imports MinIO's users, groups, policies and access keys";
    ExportIam: Get "/api/v1/iam-export", () => 200 IamExport,
        Needs::Action("iam:ListUsers"), "Exports users, groups and policies, without secrets";
    ListPolicies: Get "/api/v1/policies", () => 200 Policies,
        Needs::Action("iam:ListPolicies"), "Lists built-in and custom policies";
    CreatePolicy: Post "/api/v1/policies", () => 201 Policy,
        Needs::Action("iam:CreatePolicy"), "Creates a policy";
    GetPolicy: Get "/api/v1/policies/{policy}", PolicyName => 200 Policy,
        Needs::Action("iam:GetPolicy"), "Returns a policy and where it is attached";
    ListPolicyVersions: Get "/api/v1/policies/{policy}/versions", PolicyName => 200 PolicyVersions,
        Needs::Action("iam:GetPolicy"), "Lists the earlier versions of a policy";
    ChangePolicy: Put "/api/v1/policies/{policy}", PolicyName => 200 Policy,
        Needs::Action("iam:CreatePolicyVersion"), "Saves a new version of a policy";
    DeletePolicy: Delete "/api/v1/policies/{policy}", PolicyName => 204 (),
        Needs::Action("iam:DeletePolicy"), "Deletes a policy that is not attached";
    CheckPolicy: Post "/api/v1/policy-checks", () => 200 CheckedPolicy,
        Needs::Sender, "Validates a policy document";
    ListActions: Get "/api/v1/actions", () => 200 Actions,
        Needs::Sender, "Lists the actions that policies can name";
    TryAccess: Post "/api/v1/access-checks", () => 200 TriedAccess,
        Needs::Action("iam:SimulatePrincipalPolicy"), "Simulates a request against the policies";
    ListAccessKeys: Get "/api/v1/access-keys", () => 200 AccessKeys,
        Needs::Action("iam:ListAccessKeys"), "Lists the access keys of the account or a user";
    CreateAccessKey: Post "/api/v1/access-keys", () => 201 NewAccessKey,
        Needs::Action("iam:CreateAccessKey"), "Creates an access key, and returns its secret once";
    ChangeAccessKey: Put "/api/v1/access-keys/{key}", AccessKeyId => 200 AccessKey,
        Needs::Action("iam:UpdateAccessKey"), "Sets an access key's status, expiry and policy";
    RotateAccessKey: Post "/api/v1/access-keys/{key}/rotate", AccessKeyId => 201 RotatedAccessKey,
        Needs::Action("iam:CreateAccessKey"), "Replaces an access key, with an overlap";
    DeleteAccessKey: Delete "/api/v1/access-keys/{key}", AccessKeyId => 204 (),
        Needs::Action("iam:DeleteAccessKey"), "Deletes an access key";
    ListRoles: Get "/api/v1/roles", () => 200 Roles,
        Needs::Action("iam:ListRoles"), "Lists roles";
    CreateRole: Post "/api/v1/roles", () => 201 Role,
        Needs::Action("iam:CreateRole"), "Creates a role";
    GetRole: Get "/api/v1/roles/{role}", UserName => 200 Role,
        Needs::Action("iam:GetRole"), "Returns a role with its trust policy";
    ChangeRole: Put "/api/v1/roles/{role}", UserName => 200 Role,
        Needs::Action("iam:UpdateRole"), "Changes a role's trust policy, policies or settings";
    DeleteRole: Delete "/api/v1/roles/{role}", UserName => 204 (),
        Needs::Action("iam:DeleteRole"), "Deletes a role, which ends its sessions";
    RevokeRoleSessions: Delete "/api/v1/roles/{role}/sessions", UserName => 204 (),
        Needs::Action("iam:UpdateRole"), "Ends all current sessions of a role";
    AssumeRole: Post "/api/v1/role-sessions", () => 201 TemporaryCredentials,
        Needs::Action("sts:AssumeRole"), "Returns a temporary access key that acts as a role";
    ListTokens: Get "/api/v1/tokens", () => 200 Tokens,
        Needs::Action("iam:ListAccessKeys"), "Lists bearer tokens";
    CreateToken: Post "/api/v1/tokens", () => 201 NewToken,
        Needs::Action("iam:CreateAccessKey"), "Creates a bearer token, and returns it once";
    RevokeToken: Delete "/api/v1/tokens/{token}", AccessKeyId => 204 (),
        Needs::Action("iam:DeleteAccessKey"), "Revokes a bearer token";
    ListSigningKeys: Get "/api/v1/signing-keys", () => 200 SigningKeys,
        Needs::Action("coffer:ListSigningKeys"), "Lists the keys that sign tokens";
    RotateSigningKey: Post "/api/v1/signing-keys", () => 201 SigningKeys,
        Needs::Action("coffer:RotateSigningKey"), "Replaces the signing key, with an overlap";
}
