//! The endpoints for package repositories.

use coffer_types::RepositoryName;
use coffer_types::package::{Checked, Package};

use crate::{
    ChangeRepository, CreateRepository, DeletePackage, DeleteRepository, GetPackage, ListPackages,
    ListRepositories, Needs, Packages, PurgeRepository, ReindexRepository, Repositories,
    Repository, RestorePackage, VerifyRepository, YankPackage,
};

endpoints! {
    ListRepositories: Get "/api/v1/repositories", () => 200 Repositories,
        Needs::Sender, "The repositories in which whoever asks may do anything";
    CreateRepository: Post "/api/v1/repositories", () => 201 Repository,
        Needs::Action("coffer:AdministerRepository"), "Creates a repository of packages";
    ChangeRepository: Put "/api/v1/repositories/{repository}", RepositoryName => 200 Repository,
        Needs::Action("coffer:AdministerRepository"), "Changes who reads a repository, and its limits";
    DeleteRepository: Delete "/api/v1/repositories/{repository}", RepositoryName => 204 (),
        Needs::Action("coffer:AdministerRepository"), "Deletes a repository";
    VerifyRepository: Post "/api/v1/repositories/{repository}/verify", RepositoryName => 200 Checked,
        Needs::Action("coffer:AdministerRepository"), "Hashes the next artifacts again";
    ReindexRepository: Post "/api/v1/repositories/{repository}/reindex", RepositoryName => 200 Checked,
        Needs::Action("coffer:AdministerRepository"), "Renders the next packages from their records";
    PurgeRepository: Post "/api/v1/repositories/{repository}/purge", RepositoryName => 200 Checked,
        Needs::Action("coffer:AdministerRepository"), "Removes the next of what was deleted for good";
    ListPackages: Get "/api/v1/packages", () => 200 Packages,
        Needs::Sender, "Searches the packages that whoever asks may read";
    GetPackage: Get "/api/v1/repositories/{repository}/package", RepositoryName => 200 Package,
        Needs::Action("coffer:ReadPackage"), "A package with its versions";
    YankPackage: Post "/api/v1/repositories/{repository}/yank", RepositoryName => 204 (),
        Needs::Action("coffer:PublishPackage"), "Yanks a version, or undoes that";
    DeletePackage: Post "/api/v1/repositories/{repository}/delete", RepositoryName => 204 (),
        Needs::Action("coffer:DeletePackage"), "Deletes a version or a tag";
    RestorePackage: Post "/api/v1/repositories/{repository}/restore", RepositoryName => 204 (),
        Needs::Action("coffer:PublishPackage"), "Brings a deleted version, or an earlier tag, back";
}
