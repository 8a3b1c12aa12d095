//! A primary site and its standby: what operators ask, and the messages between the two. Their state
//! is in [`coffer_control_plane::sites`], and their objects travel as ordinary replicas.

mod job;
mod link;
mod put_back;
mod status;
mod verify;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use coffer_access::action::ManageSite;
use coffer_access::{Authorized, Server};
use coffer_control_plane::sites::{Promotion, Relation, Site, SiteError, SiteRole, Sites};
use coffer_control_plane::targets::{Protocol, S3Settings, Target};
use coffer_mgmt_api::PairSite;
use coffer_storage_engine::ports::World;
use futures::future::BoxFuture;
use tokio::sync::watch;

use self::link::{Contact, Link};
pub use self::status::role_name;
use self::status::role_text;

const CALL_BACK_TIMEOUT: Duration = Duration::from_secs(10);
const CORRECT_OWN_URL: &str = "To change how the other site reaches this one, create a target with \
    this site's URL at the primary, and run `coffer site pair` with it at the other site";

type Allowed = Authorized<ManageSite, Server>;
type Done<'a> = BoxFuture<'a, Result<(), SiteError>>;

/// The pair of a store. Cheap to clone.
#[derive(Clone)]
pub struct SiteService {
    sites: Sites,
    world: World,
    marks: Arc<MarkRequests>,
    verifications: Arc<verify::Verifications>,
    put_backs: Arc<put_back::PutBacks>,
    /// Why the standby takes no objects of some bucket.
    delivery_error: Arc<Mutex<Option<String>>>,
}

/// The numbers of the last request for a mark, and of the last one whose mark the standby has.
#[derive(Default)]
struct MarkRequests {
    requested: watch::Sender<u64>,
    confirmed: watch::Sender<u64>,
}

impl SiteService {
    /// Sends nothing before [`Self::run`].
    pub fn new(sites: Sites, world: World) -> Self {
        let (marks, verifications, put_backs, delivery_error) = Default::default();
        Self { sites, world, marks, verifications, put_backs, delivery_error }
    }

    /// Makes the store at `target` the standby, which reaches this one at `url`.
    pub fn pair<'a>(
        &'a self,
        allowed: &'a Allowed,
        target: Target,
        request: &'a PairSite,
        url: &'a str,
    ) -> Done<'a> {
        Box::pin(async move {
            let reject = |text: String| Err(SiteError::Rejected(text));
            let Some(s3) = target.s3() else {
                return reject("the target must be an S3 store".into());
            };
            let (existing, url) = (self.sites.site()?, url.trim_end_matches('/'));
            let used = [target.url.as_str()].into_iter().chain(existing.is_none().then_some(url));
            if let Some(plain) = used.into_iter().find(|url| !url.starts_with("https://"))
                && !request.allow_plaintext
            {
                return reject(format!(
                    "{plain} does not use TLS, and the sites exchange all keys and passwords: set up \
                     TLS, or pass --allow-plaintext"
                ));
            }
            if let Some(site) = existing {
                if request.url.is_some() || request.ca.is_some() {
                    return reject(format!("this site is paired already. {CORRECT_OWN_URL}"));
                }
                let moved = Sites::readdressed(&site, target);
                if let Err(error) = self.greet(&moved).await {
                    return reject(format!(
                        "this site is paired already, and the target is not its other site ({error}): \
                         first run `coffer site unpair`"
                    ));
                }
                return self.sites.set_peer(allowed, moved.peer).await;
            }
            let mut own = Target { proxy: None, ..target.clone() };
            own.protocol =
                Protocol::S3(S3Settings { region: s3.region.clone(), ..S3Settings::default() });
            (own.url, own.ca) = (url.to_owned(), request.ca.clone().or(own.ca));
            Link::new(&own, &self.world)
                .map_err(|it| SiteError::Rejected(format!("{url}: {it}")))?;
            let link = Link::new(&target, &self.world)?;
            let (site, join) = self.sites.propose(allowed, own, target)?;
            let reply = link.call(site.secret(), self.sites.report(&site)?, join).await?;
            self.sites
                .begin(allowed, Site { peer_store: reply.from.standing.store, ..site })
                .await?;
            // Otherwise the mistake would show only when the standby is to be promoted.
            let deadline = self.world.clock.monotonic() + CALL_BACK_TIMEOUT;
            while self.sites.observed().last_call.is_none() {
                if self.world.clock.monotonic() > deadline {
                    let error = self.sites.observed().peer.as_ref().and_then(|it| it.error.clone());
                    return reject(format!(
                        "the sites are paired, but the standby cannot reach this one at {url} ({}). \
                         {CORRECT_OWN_URL}",
                        error.as_deref().unwrap_or("no request has arrived")
                    ));
                }
                self.world.runtime.sleep(Duration::from_millis(100)).await;
            }
            Ok(())
        })
    }

    /// Begins to make this site the primary.
    pub fn promote<'a>(&'a self, allowed: &'a Allowed, promotion: Promotion) -> Done<'a> {
        Box::pin(async move {
            let site = self.sites.site()?.ok_or(SiteError::NotPaired)?;
            if promotion.timeout.is_some()
                && (site.role == SiteRole::Standby || site.role.rehearses())
            {
                // It could not send to the former primary afterwards.
                self.greet(&site).await.map_err(|error| {
                    SiteError::Unreachable(format!(
                        "the primary cannot be reached ({error}): if it is lost, use --force"
                    ))
                })?;
                self.obstacle_to_handover().map_or(Ok(()), |it| Err(SiteError::Rejected(it)))?;
            }
            if promotion.timeout.is_none() && self.is_outdated_standby(&site).await {
                return Err(SiteError::Rejected(format!(
                    "this site was rolled back, and {} has newer data: promote that one. To give up \
                     its data, stop it first",
                    site.peer.url
                )));
            }
            self.sites.promote(allowed, promotion).await
        })
    }

    /// Whether neither site leads, and the other one responds and is ahead of this one.
    async fn is_outdated_standby(&self, site: &Site) -> bool {
        let is_outdated = || {
            let observed = self.sites.observed().clone();
            observed.peer.as_ref().is_some_and(|it| it.standing.role == SiteRole::Standby)
                && self.is_behind(site, &observed)
        };
        !site.role.leads() && is_outdated() && self.greet(site).await.is_ok() && is_outdated()
    }

    /// Why the primary that has just replied could not finish a handover.
    fn obstacle_to_handover(&self) -> Option<String> {
        let observed = self.sites.observed();
        let peer = observed.peer.as_ref()?;
        match (peer.standing.role, peer.progress.failed_keys) {
            _ if observed.relation == Relation::Conflict => {
                Some("the sites have diverged: see `coffer site resolve`".to_owned())
            }
            (role, _) if !role.leads() => Some(format!(
                "the other site cannot hand over, because it is {}: use --force",
                role_text(role)
            )),
            (_, 0) => None,
            (_, failed) => Some(format!(
                "the switch cannot finish, because this site has not accepted {failed} keys: see \
                 `coffer site status` at the primary, which goes on accepting writes"
            )),
        }
    }

    /// Ends the conflict with this id by making this site the primary.
    pub fn resolve<'a>(&'a self, allowed: &'a Allowed, id: &'a str) -> Done<'a> {
        Box::pin(async move {
            self.greet(&self.sites.site()?.ok_or(SiteError::NotPaired)?).await?;
            self.sites.resolve(allowed, id).await
        })
    }

    /// Makes this standby accept writes that it will discard.
    pub fn begin_rehearsal<'a>(&'a self, allowed: &'a Allowed) -> Done<'a> {
        Box::pin(async move {
            // The primary may have found the copy complete since the last round. It need not respond.
            self.greet(&self.sites.site()?.ok_or(SiteError::NotPaired)?).await.ok();
            self.sites.begin_rehearsal(allowed).await
        })
    }

    /// Begins to discard them.
    pub fn end_rehearsal<'a>(&'a self, allowed: &'a Allowed) -> Done<'a> {
        self.sites.end_rehearsal(allowed)
    }

    /// Ends the pair at this site.
    pub fn unpair<'a>(&'a self, allowed: &'a Allowed) -> Done<'a> {
        self.sites.unpair(allowed)
    }

    fn contact(&self, site: &Site) -> Result<Contact, SiteError> {
        let link = Link::new(&site.peer, &self.world)?;
        Ok(Contact { sites: self.sites.clone(), site: site.clone(), link })
    }
}
