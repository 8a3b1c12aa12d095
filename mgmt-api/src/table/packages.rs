//! The endpoints for package repositories.

use coffer_package_types::{
    AdvisoryReport, Checked, CleanupReport, Discovery, ImageManifest, Package, PackageDownloads,
    PackageRelations, RepositoryUsage, SearchResults, SourcesStatus, UpstreamTests,
};
use coffer_types::RepositoryName;

use crate::{ChangeAdvisories, GetAdvisories};
use crate::{
    ChangeRepository, CleanUpRepository, CopiedPackage, CopyPackage, CreateRepository,
    DeleteCategory, DeletePackage, DeleteRepository, FeaturePackage, ForgetPackage, GetDiscovery,
    GetImage, GetPackage, GetPackageDownloads, GetPackageRelations, GetRepositoryContents,
    GetRepositorySources, GetRepositoryUsage, ListDeletedPackages, ListPackages, ListRepositories,
    Needs, Packages, PurgeRepository, PutCategory, ReindexRepository, ReleasePackageName,
    Repositories, Repository, RepositoryContents, ReserveRepositoryName, RestorePackage,
    SearchPackages, SetRepositoryReplica, TestUpstreams, VerifyRepository, YankPackage,
};

endpoints! {
    ListRepositories: Get "/api/v1/repositories", () => 200 Repositories,
        Needs::Sender, "List the repositories that the caller can access";
    CreateRepository: Post "/api/v1/repositories", () => 201 Repository,
        Needs::Action("coffer:AdministerRepository"), "Create a package repository";
    ChangeRepository: Put "/api/v1/repositories/{repository}", RepositoryName => 200 Repository,
        Needs::Action("coffer:AdministerRepository"), "Update a repository's visibility and limits";
    SetRepositoryReplica: Put "/api/v1/repositories/{repository}/replica", RepositoryName => 200 Repository,
        Needs::Action("coffer:AdministerRepository"), "Promote a read-only replica, or demote a repository to one";
    DeleteRepository: Delete "/api/v1/repositories/{repository}", RepositoryName => 204 (),
        Needs::Action("coffer:AdministerRepository"), "Delete a repository";
    ReserveRepositoryName: Put "/api/v1/repositories/{repository}/reservation", RepositoryName => 204 (),
        Needs::Action("coffer:AdministerRepository"), "As the root account, reserve an unused name for an account";
    GetRepositoryContents: Get "/api/v1/repositories/{repository}/contents", RepositoryName => 200 RepositoryContents,
        Needs::Action("coffer:AdministerRepository"), "Count what deleting a repository would affect";
    VerifyRepository: Post "/api/v1/repositories/{repository}/verify", RepositoryName => 200 Checked,
        Needs::Action("coffer:AdministerRepository"), "Verify the next batch of artifacts";
    ReindexRepository: Post "/api/v1/repositories/{repository}/reindex", RepositoryName => 200 Checked,
        Needs::Action("coffer:AdministerRepository"), "Reindex the next batch of packages";
    PurgeRepository: Post "/api/v1/repositories/{repository}/purge", RepositoryName => 200 Checked,
        Needs::Action("coffer:AdministerRepository"), "Purge the next batch of deleted data";
    GetRepositorySources: Get "/api/v1/repositories/{repository}/sources", RepositoryName => 200 SourcesStatus,
        Needs::Action("coffer:AdministerRepository"), "Get the state of the upstream, reserved names and the last clean-up";
    TestUpstreams: Post "/api/v1/repositories/{repository}/test", RepositoryName => 200 UpstreamTests,
        Needs::Action("coffer:AdministerRepository"), "Test the upstreams of a repository with their credentials";
    ReleasePackageName: Post "/api/v1/repositories/{repository}/release-name", RepositoryName => 204 (),
        Needs::Action("coffer:AdministerRepository"), "Let groups request a deleted package's name upstream";
    CleanUpRepository: Post "/api/v1/repositories/{repository}/cleanup", RepositoryName => 200 CleanupReport,
        Needs::Action("coffer:AdministerRepository"), "Preview or run a clean-up";
    GetAdvisories: Get "/api/v1/repositories/{repository}/advisories", RepositoryName => 200 AdvisoryReport,
        Needs::Action("coffer:AdministerRepository"), "List the releases of a cache that advisories affect";
    ChangeAdvisories: Post "/api/v1/repositories/{repository}/advisories", RepositoryName => 204 (),
        Needs::Action("coffer:AdministerRepository"), "Refresh, acknowledge or delete the advisories of a cache";
    ListPackages: Get "/api/v1/packages", () => 200 Packages,
        Needs::Sender, "Find packages by a substring of their name";
    ListDeletedPackages: Get "/api/v1/repositories/{repository}/deleted", RepositoryName => 200 Packages,
        Needs::Action("coffer:ReadPackage"), "List the deleted packages that can be restored";
    SearchPackages: Get "/api/v1/packages/search", () => 200 SearchResults,
        Needs::Sender, "Search the packages that the caller can read";
    GetDiscovery: Get "/api/v1/repositories/{repository}/discovery", RepositoryName => 200 Discovery,
        Needs::Action("coffer:ReadPackage"), "Get featured, trending and recent packages, and categories";
    GetPackageRelations: Get "/api/v1/repositories/{repository}/relations", RepositoryName => 200 PackageRelations,
        Needs::Action("coffer:ReadPackage"), "Get a package's dependency graph, dependents and related packages";
    FeaturePackage: Put "/api/v1/repositories/{repository}/featured", RepositoryName => 204 (),
        Needs::Action("coffer:AdministerRepository"), "Feature a package, or stop featuring it";
    PutCategory: Put "/api/v1/repositories/{repository}/category", RepositoryName => 204 (),
        Needs::Action("coffer:AdministerRepository"), "Define or update a category";
    DeleteCategory: Delete "/api/v1/repositories/{repository}/category", RepositoryName => 204 (),
        Needs::Action("coffer:AdministerRepository"), "Delete the definition of a category";
    GetPackage: Get "/api/v1/repositories/{repository}/package", RepositoryName => 200 Package,
        Needs::Action("coffer:ReadPackage"), "Get a package and its versions";
    GetImage: Get "/api/v1/repositories/{repository}/image", RepositoryName => 200 ImageManifest,
        Needs::Action("coffer:ReadPackage"), "Get the platforms, layers and referrers of an image";
    GetPackageDownloads: Get "/api/v1/repositories/{repository}/downloads", RepositoryName => 200 PackageDownloads,
        Needs::Action("coffer:ReadPackage"), "Get the downloads of a package";
    GetRepositoryUsage: Get "/api/v1/repositories/{repository}/usage", RepositoryName => 200 RepositoryUsage,
        Needs::Action("coffer:AdministerRepository"), "Get the downloads and searches of a repository";
    CopyPackage: Post "/api/v1/repositories/{repository}/copy", RepositoryName => 200 CopiedPackage,
        Needs::Action("coffer:PublishPackage"), "Copy a version to another repository or suite";
    YankPackage: Post "/api/v1/repositories/{repository}/yank", RepositoryName => 204 (),
        Needs::Action("coffer:PublishPackage"), "Yank or unyank a version";
    DeletePackage: Post "/api/v1/repositories/{repository}/delete", RepositoryName => 204 (),
        Needs::Action("coffer:DeletePackage"), "Delete a version or a tag";
    RestorePackage: Post "/api/v1/repositories/{repository}/restore", RepositoryName => 204 (),
        Needs::Action("coffer:PublishPackage"), "Restore a deleted version or an earlier tag";
    ForgetPackage: Post "/api/v1/repositories/{repository}/forget", RepositoryName => 204 (),
        Needs::Action("coffer:AdministerRepository"), "Allow other contents for a deleted version";
}
