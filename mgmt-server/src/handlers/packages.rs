//! `/api/v1/repositories` and `/api/v1/packages`. Which package a name means only its format knows,
//! so the registries decide who may do what, and all of it is handed to them.

use coffer_access::{Denied, Principal, Visit};
use coffer_mgmt_api::{
    ChangeRepository, CreateRepository, DeletePackage, DeleteRepository, Endpoint, GetPackage,
    ListPackages, ListRepositories, PurgeRepository, ReindexRepository, RestorePackage,
    VerifyRepository, YankPackage,
};
use futures::future::BoxFuture;
use hyper::StatusCode;

use crate::api::Api;
use crate::failure::Failure;
use crate::route::{Asked, Handled, Reply};

/// A request that is not authorized yet.
pub struct PackageCall<E: Endpoint> {
    /// Who sent it.
    pub principal: Principal,
    /// Where it comes from.
    pub visit: Visit,
    /// What the placeholder in its path stands for.
    pub at: E::At,
    /// Its fields.
    pub what: E,
}

/// Why it was not carried out.
#[derive(Debug)]
pub struct PackageRefusal {
    /// The status of the answer.
    pub status: StatusCode,
    /// The kind of the problem.
    pub kind: &'static str,
    /// What is wrong, and what to do.
    pub detail: String,
    /// Why it was denied, if it was.
    pub denied: Option<Denied>,
    /// For the log.
    pub cause: Option<axum::BoxError>,
}

/// Carries out the requests of one endpoint.
pub trait Serves<E: Endpoint> {
    /// Decides, and does.
    fn serve(&self, call: PackageCall<E>) -> BoxFuture<'_, Result<E::Answer, PackageRefusal>>;
}

macro_rules! desk {
    ($($endpoint:ident),+) => {
        /// What the API asks of the registries. The server implements it.
        pub trait PackageDesk: $(Serves<$endpoint> +)+ Send + Sync + 'static {}

        $(impl Handled for $endpoint {
            async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<Self::Answer>, Failure> {
                let Asked { principal, visit, at, what, .. } = asked;
                let call = PackageCall::<Self> { principal, visit, at, what };
                Ok(Reply::new(Serves::<Self>::serve(&*api.packages, call).await?))
            }
        })+

        /// Mounts them all.
        pub(crate) fn mount(lines: &mut Vec<coffer_mgmt_api::Line>, router: crate::Routes) -> crate::Routes {
            $(let router = crate::mount::<$endpoint>(lines, router);)+
            router
        }
    };
}

desk!(
    ListRepositories,
    CreateRepository,
    ChangeRepository,
    DeleteRepository,
    VerifyRepository,
    ReindexRepository,
    PurgeRepository,
    ListPackages,
    GetPackage,
    YankPackage,
    DeletePackage,
    RestorePackage
);
