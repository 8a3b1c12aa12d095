//! The endpoints for sessions, users, groups, policies and access keys.

use coffer_types::{AccessKeyId, GroupName, PolicyName, SessionId, UserName};

use crate::{
    AccessKey, AccessKeys, Actions, ChangeAccessKey, ChangeGroup, ChangePassword, ChangePolicy,
    ChangeUser, CheckPolicy, CheckedPolicy, CreateAccessKey, CreateGroup, CreatePolicy,
    CreateSignInLink, CreateUser, DeleteAccessKey, DeleteGroup, DeletePolicy, DeleteUser, GetMe,
    GetPolicy, GetUser, Group, Groups, ListAccessKeys, ListActions, ListGroups, ListPolicies,
    ListSessions, ListUsers, Me, Needs, NewAccessKey, Policies, Policy, RevokeSession, Sessions,
    SetPassword, SignIn, SignInByLink, SignInLink, SignOut, TriedAccess, TryAccess, User, Users,
};

endpoints! {
    SignIn: Post "/api/v1/session", () => 200 Me,
        Needs::Nothing, "Signs in with a name and a password, or an access key and its secret";
    SignInByLink: Post "/api/v1/session/link", () => 200 Me,
        Needs::Nothing, "Signs in with the secret of a link, once";
    SignOut: Delete "/api/v1/session", () => 204 (),
        Needs::Sender, "Ends the session that the request belongs to";
    GetMe: Get "/api/v1/me", () => 200 Me,
        Needs::Sender, "Who is asking, and what they may do";
    ListSessions: Get "/api/v1/sessions", () => 200 Sessions,
        Needs::Action("coffer:ListSessions"), "The sessions of the account, the last used first";
    RevokeSession: Delete "/api/v1/sessions/{session}", SessionId => 204 (),
        Needs::Action("coffer:RevokeSession"), "Ends a session at once";
    CreateSignInLink: Post "/api/v1/signin-links", () => 201 SignInLink,
        Needs::Action("coffer:CreateSignInLink"), "Makes a link that signs in once";
    ChangePassword: Post "/api/v1/me/password", () => 204 (),
        Needs::Sender, "Gives whoever asks another password";
    ListUsers: Get "/api/v1/users", () => 200 Users,
        Needs::Action("iam:ListUsers"), "The users of the account, with their policies";
    CreateUser: Post "/api/v1/users", () => 201 User,
        Needs::Action("iam:CreateUser"), "Creates a user";
    GetUser: Get "/api/v1/users/{user}", UserName => 200 User,
        Needs::Action("iam:GetUser"), "A user, with the policies that count";
    ChangeUser: Put "/api/v1/users/{user}", UserName => 200 User,
        Needs::Action("iam:UpdateUser"), "Sets the groups and policies of a user, or locks a user out";
    DeleteUser: Delete "/api/v1/users/{user}", UserName => 204 (),
        Needs::Action("iam:DeleteUser"), "Deletes a user with all keys and sessions";
    SetPassword: Put "/api/v1/users/{user}/password", UserName => 204 (),
        Needs::Action("iam:UpdateLoginProfile"), "Gives a user another password";
    ListGroups: Get "/api/v1/groups", () => 200 Groups,
        Needs::Action("iam:ListGroups"), "The groups of the account, with their policies";
    CreateGroup: Post "/api/v1/groups", () => 201 Group,
        Needs::Action("iam:CreateGroup"), "Creates a group of users";
    ChangeGroup: Put "/api/v1/groups/{group}", GroupName => 200 Group,
        Needs::Action("iam:UpdateGroup"), "Sets the policies of a group";
    DeleteGroup: Delete "/api/v1/groups/{group}", GroupName => 204 (),
        Needs::Action("iam:DeleteGroup"), "Deletes a group; its members stay";
    ListPolicies: Get "/api/v1/policies", () => 200 Policies,
        Needs::Action("iam:ListPolicies"), "The policies that can be attached to users and groups";
    CreatePolicy: Post "/api/v1/policies", () => 201 Policy,
        Needs::Action("iam:CreatePolicy"), "Creates a policy";
    GetPolicy: Get "/api/v1/policies/{policy}", PolicyName => 200 Policy,
        Needs::Action("iam:GetPolicy"), "The text of a policy, and whom it is attached to";
    ChangePolicy: Put "/api/v1/policies/{policy}", PolicyName => 200 Policy,
        Needs::Action("iam:CreatePolicyVersion"), "Replaces the text of a policy";
    DeletePolicy: Delete "/api/v1/policies/{policy}", PolicyName => 204 (),
        Needs::Action("iam:DeletePolicy"), "Deletes a policy that nobody has";
    CheckPolicy: Post "/api/v1/policy-checks", () => 200 CheckedPolicy,
        Needs::Sender, "Finds the first mistake in the text of a policy";
    ListActions: Get "/api/v1/actions", () => 200 Actions,
        Needs::Sender, "The names of all actions that policies know";
    TryAccess: Post "/api/v1/access-checks", () => 200 TriedAccess,
        Needs::Action("iam:SimulatePrincipalPolicy"), "Whether somebody may do something, and why";
    ListAccessKeys: Get "/api/v1/access-keys", () => 200 AccessKeys,
        Needs::Action("iam:ListAccessKeys"), "The access keys of the account, or of a user";
    CreateAccessKey: Post "/api/v1/access-keys", () => 201 NewAccessKey,
        Needs::Action("iam:CreateAccessKey"), "Creates an access key, and returns its secret once";
    ChangeAccessKey: Put "/api/v1/access-keys/{key}", AccessKeyId => 200 AccessKey,
        Needs::Action("iam:UpdateAccessKey"), "Limits an access key, or locks it out";
    DeleteAccessKey: Delete "/api/v1/access-keys/{key}", AccessKeyId => 204 (),
        Needs::Action("iam:DeleteAccessKey"), "Deletes an access key";
}
