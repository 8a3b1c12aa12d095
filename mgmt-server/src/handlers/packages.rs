//! `/api/v1/packages`, and the packages of one repository. Only a package's format can normalize
//! its name, so the registries authorize each call themselves.

use coffer_mgmt_api::{
    CopiedPackage, CopyPackage, DeletePackage, ForgetPackage, GetImage, GetPackage,
    ListDeletedPackages, ListPackages, Packages, RestorePackage, YankPackage,
};
use coffer_package_registries::{PackageQuery, Suites, VersionRef, end_of_dry_run};

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for ListPackages {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { text, repository } = &asked.what;
        let (packages, more) =
            api.registries.search(&asked.caller(), text, repository.as_ref()).await?;
        Ok(Reply::new(Packages { packages, more }))
    }
}

impl Handled for ListDeletedPackages {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let (packages, more) = api.registries.deleted_packages(&asked.caller(), &asked.at).await?;
        Ok(Reply::new(Packages { packages, more }))
    }
}

impl Handled for GetPackage {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let query = PackageQuery {
            repository: &asked.at,
            name: &asked.what.name,
            origin: &api.place.s3,
            may_be_new: asked.what.new,
        };
        Ok(Reply::new(api.registries.package(&asked.caller(), query).await?))
    }
}

impl Handled for GetImage {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name, reference } = &asked.what;
        let manifest = VersionRef { repository: &asked.at, name, version: reference };
        Ok(Reply::new(api.registries.inspect_image(&asked.caller(), manifest).await?))
    }
}

impl Handled for CopyPackage {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name, version, target, suite, from_suite } = &asked.what;
        let version = VersionRef { repository: &asked.at, name, version };
        let suites = Suites { from: from_suite.as_deref(), to: suite.as_deref() };
        let copied = api.registries.copy_version(&asked.caller(), version, target, suites).await?;
        Ok(Reply::new(CopiedPackage {
            repository: copied.repository,
            changed: copied.is_changed,
            replaced: copied.is_replaced,
            bytes_written: copied.written,
            warning: copied.warning,
        }))
    }
}

impl Handled for YankPackage {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name, version, reason } = &asked.what;
        let version = VersionRef { repository: &asked.at, name, version };
        api.registries.yank(&asked.caller(), version, reason.as_deref()).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for DeletePackage {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name, version, dry_run } = &asked.what;
        let version = VersionRef { repository: &asked.at, name, version };
        end_of_dry_run(api.registries.dry_run_if(*dry_run).remove(&asked.caller(), version).await)?;
        Ok(Reply::new(()))
    }
}

impl Handled for RestorePackage {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name, version, digest } = &asked.what;
        let version = VersionRef { repository: &asked.at, name, version };
        api.registries.restore(&asked.caller(), version, digest.as_deref()).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for ForgetPackage {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Self { name, version, dry_run } = &asked.what;
        let (registries, caller) = (api.registries.dry_run_if(*dry_run), asked.caller());
        end_of_dry_run(registries.forget(&caller, &asked.at, name, version.as_deref()).await)?;
        Ok(Reply::new(()))
    }
}
