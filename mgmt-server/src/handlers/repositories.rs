//! `/api/v1/repositories`. The registries authorize each call themselves.

use std::sync::Arc;

use coffer_mgmt_api::{
    ChangeRepository, CleanUpRepository, CreateRepository, DeleteRepository, GetRepositoryContents,
    GetRepositorySources, LeftObjects, ListRepositories, PurgeRepository, ReindexRepository,
    ReleasePackageName, Repositories, Repository, RepositoryContents, ReserveRepositoryName,
    SetRepositoryReplica, TestUpstreams, VerifyRepository,
};
use coffer_package_registries::{
    Caller, Check, Contents, Disposal, NewRepository, Registries, Saved,
};

use crate::api::Api;
use crate::failure::Failure;
use crate::revision;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for ListRepositories {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let caller = asked.caller();
        let (all, mut repositories) = (api.registries.repositories(&caller).await, Vec::new());
        for (repository, status) in all.iter().zip(api.registries.statuses(&caller, &all).await) {
            repositories
                .push(Repository { status: Some(status), ..describe(api, &caller, repository) });
            coffer_http_common::yield_now().await;
        }
        let editable = repositories.iter().map(|it| {
            let terms = (it.public, it.replace, it.largest_file, &it.hosts, it.cleanup);
            (&it.name, it.created, terms, &it.settings, &it.sources)
        });
        let digest = revision::digest(&editable.collect::<Vec<_>>());
        Ok(Reply::with_revision(digest, Repositories { repositories }))
    }
}

impl Handled for CreateRepository {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let caller = asked.caller();
        let Self { name, format, bucket, prefix, take_over, terms, schema } = asked.what;
        let new = NewRepository { name, format, bucket, prefix, take_over, terms, schema };
        let created = api.registries.create(&caller, new).await?;
        Ok(Reply::new(describe_saved(api, &caller, created)))
    }
}

impl Handled for ChangeRepository {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let caller = asked.caller();
        let changed = api.registries.change(&caller, &asked.at, asked.what).await?;
        Ok(Reply::new(describe_saved(api, &caller, changed)))
    }
}

impl Handled for SetRepositoryReplica {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let caller = asked.caller();
        let changed = api.registries.set_replica(&caller, &asked.at, asked.what.replica).await?;
        Ok(Reply::new(describe(api, &caller, &changed)))
    }
}

impl Handled for DeleteRepository {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let disposal = match asked.what.objects {
            None => Disposal::Unspecified,
            Some(LeftObjects::Keep) => Disposal::Keep { allow_expiry: asked.what.allow_expiry },
            Some(LeftObjects::Delete) => Disposal::Delete,
        };
        api.registries
            .dry_run_if(asked.what.dry_run)
            .delete(&asked.caller(), &asked.at, disposal)
            .await?;
        Ok(Reply::new(()))
    }
}

impl Handled for ReserveRepositoryName {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let caller = asked.caller();
        api.registries.reserve_name(&caller, &asked.at, asked.what.account).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for GetRepositoryContents {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let Contents { packages, objects, bytes, expiring } =
            api.registries.contents(&asked.caller(), &asked.at).await?;
        Ok(Reply::new(RepositoryContents { packages, objects, bytes, expiring }))
    }
}

impl Handled for VerifyRepository {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let (caller, after) = (asked.caller(), asked.what.after.as_deref());
        Ok(Reply::new(api.registries.check(&caller, &asked.at, Check::Verify, after).await?))
    }
}

impl Handled for ReindexRepository {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let (caller, after) = (asked.caller(), asked.what.after.as_deref());
        Ok(Reply::new(api.registries.check(&caller, &asked.at, Check::Reindex, after).await?))
    }
}

impl Handled for PurgeRepository {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let (caller, after) = (asked.caller(), asked.what.after.as_deref());
        let registries = api.registries.dry_run_if(asked.what.dry_run);
        Ok(Reply::new(registries.purge(&caller, &asked.at, after).await?))
    }
}

impl Handled for GetRepositorySources {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let (caller, name) = (asked.caller(), asked.what.name.as_deref());
        Ok(Reply::new(api.registries.sources_status(&caller, &asked.at, name).await?))
    }
}

impl Handled for TestUpstreams {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        Ok(Reply::new(api.registries.test_upstreams(&asked.caller(), &asked.at).await?))
    }
}

impl Handled for ReleasePackageName {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let registries = api.registries.dry_run_if(asked.what.dry_run);
        registries.release_name(&asked.caller(), &asked.at, &asked.what.name).await?;
        Ok(Reply::new(()))
    }
}

impl Handled for CleanUpRepository {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Self::Answer>, Failure> {
        let (caller, Self { rules, delete, only }) = (asked.caller(), &asked.what);
        let report = api.registries.clean_up(&caller, &asked.at, *rules, *delete, only.as_deref());
        Ok(Reply::new(report.await?))
    }
}

fn describe_saved(api: &Api, caller: &Caller, Saved { repository, warnings }: Saved) -> Repository {
    Repository { warnings, ..describe(api, caller, &repository) }
}

fn describe(api: &Api, caller: &Caller, repository: &Arc<coffer_access::Repository>) -> Repository {
    let (url, setup) = Registries::setup(caller, repository, &api.place.s3);
    let coffer_access::Repository { name, format, bucket, prefix, created, terms, .. } =
        (**repository).clone();
    Repository {
        name,
        format,
        bucket,
        prefix,
        public: terms.is_public,
        replace: terms.may_replace,
        largest_file: terms.largest_file,
        hosts: terms.hosts,
        created,
        url,
        setup,
        read_policy: Registries::read_policy(repository),
        settings: api.registries.settings(caller, repository),
        website_url: Registries::website_url(repository, &api.place.s3),
        replica: api.registries.is_replica(repository),
        may_administer: api.registries.may_administer(caller, repository),
        may_publish: api.registries.may_publish(caller, repository),
        kind: repository.kind(),
        sources: api.registries.sources(caller, repository),
        cleanup: terms.cleanup,
        status: None,
        warnings: Vec::new(),
    }
}
