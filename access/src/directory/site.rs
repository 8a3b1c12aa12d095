//! What requests need to know about the pair of sites.

use std::sync::Arc;

use coffer_storage_engine::feed::VersionIdentity;
use coffer_storage_engine::object::VersionInfo;
use coffer_types::BucketId;

use super::{Access, Directory};
use crate::model::account::{AccessKey, KeyOrigin};
use crate::model::secret::Secret;
use crate::model::site::SiteRole;
use crate::record;

impl Access {
    /// Begins the name of each bucket in which a site keeps its unsent changes.
    pub const KEPT_PREFIX: &str = "coffer-kept-";

    /// Begins each [`Self::leftover_name`].
    pub const LEFTOVERS: &str = "locked/";

    /// The name of the document which says that only this site has a version's lock. No deletion at the
    /// primary has been authorized to override that.
    pub fn leftover_name(bucket: BucketId, info: &VersionInfo) -> String {
        let (bucket, modified) = (record::name_of(bucket), info.modified.as_millis());
        // Its id changes if a version of the primary needs it.
        let [id, _] = VersionIdentity::of(info).ids();
        format!("{}{bucket}/{modified}/{id}/{}", Self::LEFTOVERS, info.key.as_str())
    }

    /// Whether this site is paired, and not the primary. Work that writes or sends by itself waits.
    pub fn is_standby(&self) -> bool {
        self.glance().site_role() != SiteRole::Primary
    }
}

impl Directory {
    /// A store without a pair is like a primary.
    pub(super) fn site_role(&self) -> SiteRole {
        self.site.as_ref().map_or(SiteRole::Primary, |site| site.role)
    }

    /// The key of the pair, if it has this id. It is not among the keys, so that no session, link or
    /// temporary key can be derived from it.
    pub(crate) fn site_key(&self, id: &str) -> Option<Arc<AccessKey>> {
        let site = self.site.as_ref().filter(|site| site.key.as_str() == id)?;
        let (secret, root) = (Secret::new(site.secret()), Arc::clone(self.root()?));
        Some(Arc::new(AccessKey::new(site.key, secret, root, KeyOrigin::Site)))
    }

    /// Whether the other site may perform an action, in any bucket and whatever its policy says.
    pub(crate) fn allows_site(&self, action: &str) -> bool {
        let is_replication = action.starts_with("s3:Replicate")
            || action.strip_prefix("s3:PutObject").is_some_and(|attribute| !attribute.is_empty())
            || matches!(
                action,
                "coffer:ReceiveReplicas"
                    | "s3:GetBucketVersioning"
                    | "s3:BypassGovernanceRetention"
            );
        // Until it has the primary's settings, a bucket here may be another one of the same name.
        is_replication
            && self.site.as_ref().is_some_and(|site| site.role.receives() && !site.has_diverged)
    }
}
