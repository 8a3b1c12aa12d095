//! The endpoints for package repositories.

use coffer_package_types::{Checked, Package};
use coffer_types::RepositoryName;

use crate::{
    ChangeRepository, CreateRepository, DeletePackage, DeleteRepository, GetPackage, ListPackages,
    ListRepositories, Needs, Packages, PurgeRepository, ReindexRepository, Repositories,
    Repository, RestorePackage, VerifyRepository, YankPackage,
};

endpoints! {
    ListRepositories: Get "/api/v1/repositories", () => 200 Repositories,
        Needs::Sender, "List the repositories that the caller can access";
    CreateRepository: Post "/api/v1/repositories", () => 201 Repository,
        Needs::Action("coffer:AdministerRepository"), "Create a package repository";
    ChangeRepository: Put "/api/v1/repositories/{repository}", RepositoryName => 200 Repository,
        Needs::Action("coffer:AdministerRepository"), "Update a repository's visibility and limits";
    DeleteRepository: Delete "/api/v1/repositories/{repository}", RepositoryName => 204 (),
        Needs::Action("coffer:AdministerRepository"), "Delete a repository";
    VerifyRepository: Post "/api/v1/repositories/{repository}/verify", RepositoryName => 200 Checked,
        Needs::Action("coffer:AdministerRepository"), "Verify the next batch of artifacts";
    ReindexRepository: Post "/api/v1/repositories/{repository}/reindex", RepositoryName => 200 Checked,
        Needs::Action("coffer:AdministerRepository"), "Reindex the next batch of packages";
    PurgeRepository: Post "/api/v1/repositories/{repository}/purge", RepositoryName => 200 Checked,
        Needs::Action("coffer:AdministerRepository"), "Purge the next batch of deleted data";
    ListPackages: Get "/api/v1/packages", () => 200 Packages,
        Needs::Sender, "Search the packages that the caller can read";
    GetPackage: Get "/api/v1/repositories/{repository}/package", RepositoryName => 200 Package,
        Needs::Action("coffer:ReadPackage"), "Get a package and its versions";
    YankPackage: Post "/api/v1/repositories/{repository}/yank", RepositoryName => 204 (),
        Needs::Action("coffer:PublishPackage"), "Yank or unyank a version";
    DeletePackage: Post "/api/v1/repositories/{repository}/delete", RepositoryName => 204 (),
        Needs::Action("coffer:DeletePackage"), "Delete a version or a tag";
    RestorePackage: Post "/api/v1/repositories/{repository}/restore", RepositoryName => 204 (),
        Needs::Action("coffer:PublishPackage"), "Restore a deleted version or an earlier tag";
}
