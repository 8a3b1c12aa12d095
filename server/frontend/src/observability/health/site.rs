//! The role of this site in its pair, which every node knows, and the probe that reports it.

use coffer_control_plane::sites::{Site, SiteError, SiteRole};
use coffer_mgmt_api::{PairedSite, SiteMember, SitePair};
use hyper::{Response, StatusCode};

use super::{Lifecycle, ready};
use crate::http::body::ResponseBody;
use crate::http::response;

/// Reads this site's record of its pair; `None` if it has no pair.
pub(super) type ReadRecord = Box<dyn Fn() -> Result<Option<Site>, SiteError> + Send + Sync>;

impl Lifecycle {
    /// Both sites, if there is a pair and this node is the leader.
    pub(crate) fn site(&self) -> Option<SitePair> {
        (self.vitals.load_full()?.site)()
    }

    /// The role of this site, if it is paired and its record can be read.
    pub(crate) fn paired_site(&self) -> Option<PairedSite> {
        let Site { role, url, peer, .. } = (self.vitals.load_full()?.site_record)().ok()??;
        let role = coffer_transfer::role_name(role).to_owned();
        Some(PairedSite { this: SiteMember { url, role, error: None }, other_url: peer.url })
    }
}

/// The probe for `primary`: like [`ready`], but it also fails at a paired site in any other role.
pub(crate) fn primary(lifecycle: &Lifecycle) -> Response<ResponseBody> {
    let Some(vitals) = lifecycle.vitals.load_full() else {
        return response::text(StatusCode::SERVICE_UNAVAILABLE, "not ready\n");
    };
    let text = match (vitals.site_record)() {
        Ok(Some(site)) if site.role != SiteRole::Primary => "not the primary\n",
        Ok(_) => return ready(lifecycle),
        Err(_) => "the role of this site cannot be read\n",
    };
    response::text(StatusCode::SERVICE_UNAVAILABLE, text)
}

#[cfg(test)]
mod tests {
    use coffer_storage_engine::engine::EngineStatus;

    use super::super::tests::vitals;
    use super::*;

    #[test]
    fn a_server_without_a_pair_is_the_primary_while_it_is_ready() {
        let lifecycle = Lifecycle::begin();
        assert_eq!(primary(&lifecycle).status(), StatusCode::SERVICE_UNAVAILABLE);
        lifecycle.serving(vitals(EngineStatus::default(), &[]));
        assert_eq!(primary(&lifecycle).status(), StatusCode::OK);
        lifecycle.stop();
        assert_eq!(primary(&lifecycle).status(), StatusCode::SERVICE_UNAVAILABLE);
    }

    #[test]
    fn a_server_whose_role_is_unknown_is_not_the_primary() {
        let lifecycle = Lifecycle::begin();
        let mut broken = vitals(EngineStatus::default(), &[]);
        broken.site_record = Box::new(|| Err(SiteError::Malformed));
        lifecycle.serving(broken);
        assert_eq!(ready(&lifecycle).status(), StatusCode::OK);
        assert_eq!(primary(&lifecycle).status(), StatusCode::SERVICE_UNAVAILABLE);
    }
}
