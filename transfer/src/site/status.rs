//! What operators are told about a pair: its status, and its alerts.

use std::time::Duration;

use coffer_control_plane::sites::{Observed, Relation, Site, SiteError, SiteRole};
use coffer_mgmt_api::{
    Alert, AlertKind, CopyState, KeptBucket, RehearsedBucket, Severity, SiteConflict, SiteFailure,
    SiteMember, SitePair, SiteStatus,
};
use coffer_types::Timestamp;

use super::SiteService;
use crate::sync::lock;

const FAILURES_SHOWN: usize = 100;
/// A restart of the other site raises no alert.
const CONTACT_TIMEOUT: Duration = Duration::from_secs(30);
/// Several rounds fit into this, so one slow or failed round does not change the state of the copy.
const CURRENT_WITHIN: Duration = Duration::from_secs(5);
const NOT_REPLICATED: [&str; 6] = [
    "the configuration",
    "console sessions",
    "unfinished uploads and jobs",
    "the audit log",
    "alert recipients and silences",
    "backups",
];

/// The name of a role in the management API.
pub fn role_name(role: SiteRole) -> &'static str {
    match role {
        SiteRole::Primary => SiteMember::PRIMARY,
        SiteRole::Standby => SiteMember::STANDBY,
        SiteRole::HandingOver => "handingOver",
        SiteRole::TakingOver => "takingOver",
        SiteRole::Promoting => "promoting",
        SiteRole::Rejoining => "rejoining",
        SiteRole::Restored => "restored",
        SiteRole::Diverged => "diverged",
        SiteRole::Rehearsing => SiteMember::REHEARSING,
        SiteRole::Discarding => SiteMember::DISCARDING,
    }
}

pub(super) fn role_text(role: SiteRole) -> String {
    member("", Some(role), None).role_text().to_owned()
}

fn member(url: &str, role: Option<SiteRole>, error: Option<String>) -> SiteMember {
    SiteMember { url: url.to_owned(), role: role.map_or("unknown", role_name).to_owned(), error }
}

fn alert(subject: &str, severity: Severity, message: String) -> Alert {
    Alert { severity, ..Alert::new(AlertKind::Site, message).about(subject.to_owned()) }
}

impl SiteService {
    /// The state of this site. Only the leader knows it. The `details` name buckets and keys.
    pub fn status(&self, details: bool) -> Result<SiteStatus, SiteError> {
        let mut pair = self.sites.site()?.map(|site| self.pair_of(&site));
        if let Some(pair) = pair.as_mut().filter(|_| details) {
            let failures = self.sites.failed_keys(FAILURES_SHOWN)?.into_iter();
            pair.failures = failures
                .map(|it| SiteFailure {
                    bucket: it.bucket,
                    key: it.key.as_str().into(),
                    error: it.error,
                })
                .collect();
            let changes = self.sites.rehearsal_changes()?.into_iter();
            pair.rehearsal = changes
                .map(|it| RehearsedBucket {
                    name: it.name,
                    is_new: it.is_new,
                    written: it.written,
                    removed: it.removed,
                    changed: it.changed,
                })
                .collect();
        }
        let kept = self.sites.kept_buckets()?.into_iter();
        Ok(SiteStatus {
            now: self.world.clock.wall(),
            pair,
            kept: kept.map(|it| KeptBucket { name: it.name, bytes: it.bytes }).collect(),
            not_replicated: NOT_REPLICATED.map(str::to_owned).into(),
        })
    }

    /// Records why objects cannot be sent at present, so that a backlog is shown with its cause.
    pub(crate) fn note_delivery(&self, error: Option<String>) {
        *lock(&self.delivery_error) = error;
    }

    /// The pair, if there is one and this node is the leader.
    pub fn led_pair(&self) -> Option<SitePair> {
        let site = self.sites.site().ok().flatten().filter(|_| self.sites.is_leader())?;
        Some(self.pair_of(&site))
    }

    /// What an operator should look at. A lag of more than these seconds counts.
    pub fn alerts(&self, lag_seconds: u64) -> Vec<Alert> {
        let Some(site) = self.sites.site().ok().flatten().filter(|_| self.sites.is_leader()) else {
            return Vec::new();
        };
        let (pair, observed) = (self.pair_of(&site), self.sites.observed().clone());
        let mut alerts = Vec::from_iter(self.state_alert(&site, &observed, &pair, lag_seconds));
        if !pair.different_settings.is_empty() {
            let names = pair.different_settings.join(", ");
            let message = format!("after a failover, clients would meet other values of {names}");
            alerts.push(alert("settings", Severity::Warning, message));
        }
        for bucket in self.sites.kept_buckets().unwrap_or_default() {
            let message = format!(
                "the bucket {} lists changes that only this site had: see `coffer site put-back`",
                bucket.name
            );
            alerts.push(alert(bucket.name.as_str(), Severity::Info, message));
        }
        alerts.extend(self.verification_alerts());
        alerts
    }

    /// The worst thing about the roles and the lag.
    fn state_alert(
        &self,
        site: &Site,
        observed: &Observed,
        pair: &SitePair,
        lag_seconds: u64,
    ) -> Option<Alert> {
        let SitePair { this, other, failed_keys, lag_seconds: lag, .. } = pair;
        let (url, peer_role) = (&other.url, observed.peer.as_ref().map(|it| it.standing.role));
        let is_long_ago = |time: Option<Timestamp>| {
            self.world.clock.wall().since(time.unwrap_or(observed.since)) > CONTACT_TIMEOUT
        };
        let critical = |subject, message| Some(alert(subject, Severity::Critical, message));
        let message = match this.error.as_ref().or(other.error.as_ref()) {
            _ if site.role == SiteRole::Restored => {
                "this store was restored from the backup of a paired site, and is read-only".into()
            }
            _ if pair.conflict.is_some() => {
                let message = format!(
                    "this site and {url} have diverged, and neither follows the other: choose one \
                     with `coffer site resolve`"
                );
                return critical("conflict", message);
            }
            _ if !site.role.leads() && is_long_ago(observed.last_contact) => {
                return critical("primary", format!("the primary at {url} cannot be reached"));
            }
            _ if !site.role.leads() && peer_role.is_some_and(|it| !it.leads()) => {
                let newer = if self.is_behind(site, observed) { url } else { &this.url };
                let message = format!("neither site is the primary: promote {newer} with --force");
                return critical("primary", message);
            }
            _ if site.role.rehearses() || peer_role.is_some_and(SiteRole::rehearses) => {
                "the standby is rehearsing, so the primary's changes are not safe there yet".into()
            }
            Some(error) if *lag > CONTACT_TIMEOUT.as_secs().min(lag_seconds) => {
                format!("the standby site is not being updated: {error}")
            }
            _ if *failed_keys > 0 => {
                format!("keys that the standby site has not accepted: {failed_keys}")
            }
            _ if *lag > lag_seconds => format!("the standby site is {lag} seconds behind"),
            Some(error) if site.role.leads() && is_long_ago(observed.last_call) => {
                format!("the standby site cannot reach the primary: {error}")
            }
            _ => return None,
        };
        let effect = if pair.has_waiting_grants { "; new users and rights wait too" } else { "" };
        Some(Alert::new(AlertKind::Site, format!("{message}{effect}")))
    }

    /// Whether the other site, when it last reported, had changes that this one has lost.
    pub(super) fn is_behind(&self, site: &Site, observed: &Observed) -> bool {
        let both = observed.peer.as_ref().zip(self.sites.report(site).ok());
        both.is_some_and(|(peer, own)| peer.standing.is_ahead_of(&own.standing))
    }

    fn copy_state(&self, site: &Site, observed: &Observed) -> CopyState {
        let now = self.world.clock.wall();
        let timeout = if observed.error.is_some() { CURRENT_WITHIN } else { CONTACT_TIMEOUT };
        if now.since(observed.last_contact.unwrap_or(observed.since)) > timeout {
            return CopyState::CutOff;
        }
        let Some(peer) = &observed.peer else { return CopyState::Unknown };
        let is_updated = match (site.role, peer.standing.role) {
            _ if observed.relation == Relation::Conflict => false,
            (SiteRole::Primary, SiteRole::Standby) => observed.error.is_none(),
            (SiteRole::Standby, SiteRole::Primary) => peer.error.is_none(),
            _ => false,
        };
        let progress = observed.progress;
        if !is_updated {
            CopyState::NotUpdated
        } else if progress.replicated_until.is_some()
            && progress.failed_keys == 0
            && observed.lag_seconds(site, now) <= CURRENT_WITHIN.as_secs()
        {
            CopyState::Current
        } else {
            CopyState::Behind
        }
    }

    fn pair_of(&self, site: &Site) -> SitePair {
        let observed = self.sites.observed().clone();
        let (progress, peer) = (observed.progress, observed.peer.as_ref());
        let known = |time: Timestamp| Some(time).filter(|it| *it != Timestamp::default());
        let is_conflict =
            observed.relation == Relation::Conflict || site.role == SiteRole::Diverged;
        // An error of the rounds is the cause, if there is one.
        let is_sending = site.role.leads() && observed.error.is_none() && progress.backlog > 0;
        let delivery_error = lock(&self.delivery_error).clone().filter(|_| is_sending);
        SitePair {
            this: member(&site.url, Some(site.role), observed.error.clone()),
            other: member(
                &site.peer.url,
                peer.map(|it| it.standing.role),
                peer.and_then(|it| it.error.clone()).or(delivery_error),
            ),
            last_contact: observed.last_contact,
            copy: self.copy_state(site, &observed),
            replicated_until: progress
                .replicated_until
                .filter(|it| !site.role.leads() || *it <= self.world.clock.wall()),
            lag_seconds: observed.lag_seconds(site, self.world.clock.wall()),
            backlog: progress.backlog,
            pending_buckets: progress.pending_buckets,
            failed_keys: progress.failed_keys,
            has_waiting_grants: progress.has_waiting_grants,
            failures: Vec::new(),
            conflict: is_conflict.then(|| SiteConflict {
                id: peer.map(|it| it.standing.history.anchor().id()),
                changed_here: self.sites.history().ok().and_then(|it| known(it.changed_at)),
                changed_there: peer.and_then(|it| known(it.standing.history.changed_at)),
            }),
            different_settings: self.sites.different_settings(site),
            rehearsal: Vec::new(),
        }
    }
}
