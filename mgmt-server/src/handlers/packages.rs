//! `/api/v1/repositories` and `/api/v1/packages`. Which package a name means only its format knows,
//! so the registries decide who may do what, and all of it is handed to them.

use coffer_mgmt_api::{
    ChangeRepository, CreateRepository, DeletePackage, DeleteRepository, GetPackage, ListPackages,
    ListRepositories, PurgeRepository, ReindexRepository, RestorePackage, VerifyRepository,
    YankPackage,
};

use crate::api::{Api, PackageCall, Serves};
use crate::failure::Failure;
use crate::route::{Asked, Handled, Reply};

macro_rules! handed_over {
    ($($endpoint:ident),+) => {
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

handed_over!(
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
