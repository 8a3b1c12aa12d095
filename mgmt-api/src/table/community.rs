//! The endpoints for owners, aliases, trusted keys, comments and stars.

use coffer_package_types::{
    Alias, AliasHistory, AliasProposal, AliasProposals, Aliases, Comment, Comments, Namespace,
    PackageOwners, SearchResults, Stars, TrustedKey, TrustedKeys,
};
use coffer_types::RepositoryName;

use crate::{
    CloseAliasProposal, DeleteAlias, DeleteComment, DistrustKey, EditComment, GetAliasHistory,
    GetNamespace, GetStars, ListAliasProposals, ListAliases, ListComments, ListDependents,
    ListTrustedKeys, Needs, PostComment, ProposeAlias, SetAlias, SetNamespaceMember,
    SetPackageRole, SetStar, TrustKey, VoteOnAliasProposal,
};

endpoints! {
    SetPackageRole: Put "/api/v1/repositories/{repository}/roles", RepositoryName => 200 PackageOwners,
        Needs::Action("coffer:PublishPackage"), "Add or remove an owner or collaborator";
    GetNamespace: Get "/api/v1/repositories/{repository}/namespace", RepositoryName => 200 Namespace,
        Needs::Action("coffer:ReadPackage"), "Get the members of a Zig namespace";
    SetNamespaceMember: Put "/api/v1/repositories/{repository}/namespace", RepositoryName => 200 Namespace,
        Needs::Action("coffer:PublishPackage"), "Add or remove a member of a Zig namespace";
    ListAliases: Get "/api/v1/repositories/{repository}/aliases", RepositoryName => 200 Aliases,
        Needs::Action("coffer:ReadPackage"), "List the aliases of a Zig repository";
    SetAlias: Put "/api/v1/repositories/{repository}/aliases", RepositoryName => 200 Alias,
        Needs::Action("coffer:PublishPackage"), "Point an alias to a package";
    DeleteAlias: Post "/api/v1/repositories/{repository}/aliases/delete", RepositoryName => 204 (),
        Needs::Action("coffer:PublishPackage"), "Delete an alias";
    GetAliasHistory: Get "/api/v1/repositories/{repository}/aliases/history", RepositoryName => 200 AliasHistory,
        Needs::Action("coffer:ReadPackage"), "Get the history of an alias";
    ListAliasProposals: Get "/api/v1/repositories/{repository}/proposals", RepositoryName => 200 AliasProposals,
        Needs::Action("coffer:ReadPackage"), "List the open alias proposals";
    ProposeAlias: Post "/api/v1/repositories/{repository}/proposals", RepositoryName => 201 AliasProposal,
        Needs::Action("coffer:DiscussPackage"), "Propose an alias";
    VoteOnAliasProposal: Post "/api/v1/repositories/{repository}/proposals/vote", RepositoryName => 200 AliasProposal,
        Needs::Action("coffer:DiscussPackage"), "Vote on an alias proposal";
    CloseAliasProposal: Post "/api/v1/repositories/{repository}/proposals/close", RepositoryName => 204 (),
        Needs::Action("coffer:AdministerRepository"), "Accept or reject an alias proposal";
    ListTrustedKeys: Get "/api/v1/repositories/{repository}/trusted-keys", RepositoryName => 200 TrustedKeys,
        Needs::Action("coffer:ReadPackage"), "List the trusted signing keys";
    TrustKey: Put "/api/v1/repositories/{repository}/trusted-keys", RepositoryName => 200 TrustedKey,
        Needs::Action("coffer:AdministerRepository"), "Trust a signing key";
    DistrustKey: Post "/api/v1/repositories/{repository}/trusted-keys/delete", RepositoryName => 204 (),
        Needs::Action("coffer:AdministerRepository"), "Stop trusting a signing key";
    ListComments: Get "/api/v1/repositories/{repository}/comments", RepositoryName => 200 Comments,
        Needs::Action("coffer:ReadPackage"), "List the comments on a package";
    PostComment: Post "/api/v1/repositories/{repository}/comments", RepositoryName => 201 Comment,
        Needs::Action("coffer:DiscussPackage"), "Comment on a package";
    EditComment: Put "/api/v1/repositories/{repository}/comments", RepositoryName => 200 Comment,
        Needs::Action("coffer:DiscussPackage"), "Edit one of the caller's comments";
    DeleteComment: Post "/api/v1/repositories/{repository}/comments/delete", RepositoryName => 204 (),
        Needs::Action("coffer:DiscussPackage"), "Delete a comment";
    GetStars: Get "/api/v1/repositories/{repository}/stars", RepositoryName => 200 Stars,
        Needs::Action("coffer:ReadPackage"), "Get the stars of a package";
    SetStar: Put "/api/v1/repositories/{repository}/stars", RepositoryName => 200 Stars,
        Needs::Action("coffer:DiscussPackage"), "Star or unstar a package";
    ListDependents: Get "/api/v1/repositories/{repository}/dependents", RepositoryName => 200 SearchResults,
        Needs::Action("coffer:ReadPackage"), "List the packages that depend on a package or version";
}
