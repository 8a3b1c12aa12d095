//! Connects the management API to the registries. Neither knows the other.

use coffer_mgmt_api::{
    ChangeRepository, CreateRepository, DeletePackage, DeleteRepository, GetPackage, LeftObjects,
    ListPackages, ListRepositories, Packages, PurgeRepository, ReindexRepository, Repositories,
    Repository, RestorePackage, VerifyRepository, YankPackage,
};
use coffer_mgmt_server::{PackageCall, PackageDesk, PackageRefusal, Serves};
use coffer_package_registries::{Caller, Check, Failure, NewRepository, NewTerms, Registries};
use futures::future::BoxFuture;

pub(crate) struct Desk {
    pub(crate) registries: Registries,
    /// The URL of the S3 port.
    pub(crate) origin: String,
}

impl PackageDesk for Desk {}

/// Implements [`Serves`], for one endpoint on each line.
macro_rules! serves {
    ($($endpoint:ident |$desk:ident, $caller:ident, $at:pat_param, $what:pat_param| $answer:expr;)+) => {
        $(impl Serves<$endpoint> for Desk {
            fn serve(
                &self,
                call: PackageCall<$endpoint>,
            ) -> BoxFuture<'_, Result<<$endpoint as coffer_mgmt_api::Endpoint>::Answer, PackageRefusal>> {
                let PackageCall { principal, visit, at: $at, what: $what } = call;
                let ($desk, caller) = (self, Caller { principal, sent: visit.sent, headers: visit.headers });
                Box::pin(async move {
                    let $caller = &caller;
                    let answer: Result<_, Failure> = $answer;
                    answer.map_err(refusal)
                })
            }
        })+
    };
}

serves! {
    ListRepositories |desk, caller, (), _| {
        let all = desk.registries.repositories(caller);
        Ok(Repositories { repositories: all.iter().map(|it| desk.shown(it)).collect() })
    };
    CreateRepository |desk, caller, (), what| {
        let CreateRepository { name, format, bucket, prefix, take_over, terms } = what;
        let new = NewRepository { name, format, bucket, prefix, take_over, terms: new_terms(terms) };
        desk.registries.create(caller, new).await.map(|it| desk.shown(&it))
    };
    ChangeRepository |desk, caller, at, terms|
        desk.registries.change(caller, &at, new_terms(terms)).await.map(|it| desk.shown(&it));
    DeleteRepository |desk, caller, at, what|
        desk.registries.delete(caller, &at, what.objects.map(|it| it == LeftObjects::Delete)).await;
    VerifyRepository |desk, caller, at, what|
        desk.registries.check(caller, &at, (Check::Verify, what.after.as_deref())).await;
    ReindexRepository |desk, caller, at, what|
        desk.registries.check(caller, &at, (Check::Reindex, what.after.as_deref())).await;
    PurgeRepository |desk, caller, at, what|
        desk.registries.purge(caller, &at, what.after.as_deref()).await;
    ListPackages |desk, caller, (), what| {
        let found = desk.registries.search(caller, &what.text, what.repository.as_ref()).await;
        found.map(|(packages, more)| Packages { packages, more })
    };
    GetPackage |desk, caller, at, what|
        desk.registries.package(caller, (&at, &what.name), (&desk.origin, what.new)).await;
    YankPackage |desk, caller, at, what|
        desk.registries.yank(caller, (&at, &what.name, &what.version), what.reason.as_deref()).await;
    DeletePackage |desk, caller, at, what|
        desk.registries.remove(caller, (&at, &what.name, &what.version)).await;
    RestorePackage |desk, caller, at, what|
        desk.registries.restore(caller, (&at, &what.name, &what.version), what.digest.as_deref()).await;
}

impl Desk {
    fn shown(&self, repository: &coffer_access::Repository) -> Repository {
        let (url, setup) = Registries::setup(repository, &self.origin);
        let coffer_access::Repository { name, format, bucket, prefix, created, terms, .. } =
            repository.clone();
        let (public, replace) = (terms.is_public, terms.may_replace);
        let (largest_file, hosts) = (terms.largest_file, terms.hosts);
        Repository {
            name,
            format,
            bucket,
            prefix,
            public,
            replace,
            largest_file,
            hosts,
            created,
            url,
            setup,
            read_policy: Registries::read_policy(repository),
        }
    }
}

fn new_terms(change: ChangeRepository) -> NewTerms {
    let ChangeRepository { public, replace, largest_file, hosts } = change;
    NewTerms { is_public: public, may_replace: replace, largest_file, hosts }
}

fn refusal(failure: Failure) -> PackageRefusal {
    let ((status, kind), detail) = (failure.kind.parts(), failure.message.into_owned());
    PackageRefusal { status, kind, detail, denied: failure.denied, cause: failure.cause }
}
