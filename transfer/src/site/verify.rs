//! The leader's comparisons of both sites: those that operators request, and the one that the history
//! requires before the standby counts as current. One runs at a time.

use std::pin::pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use coffer_control_plane::sites::compare::{Count, Findings, Remaining, Side, Situation};
use coffer_control_plane::sites::protocol::{Call, Peer};
use coffer_control_plane::sites::{Extras, SiteError, reject};
use coffer_mgmt_api::{
    Alert, AlertKind, BucketDifferences, DifferentSetting, DifferentVersions, SettingDifference,
    SiteVerification, VerificationState,
};
use coffer_types::BucketName;
use futures::future::{BoxFuture, Either, select};

use super::link::Contact;
use super::{Allowed, SiteService};
use crate::sync::lock;

const INTERVAL: Duration = Duration::from_millis(100);
const RETRY_MIN: Duration = Duration::from_millis(500);
const RETRY_MAX: Duration = Duration::from_mins(1);
/// A comparison that has failed for so long raises an alert.
const FAILURE_TIMEOUT: Duration = Duration::from_secs(30);
const SETTINGS_SHOWN: usize = 1_000;

type Result<T> = std::result::Result<T, SiteError>;

/// What this leader knows about its comparisons.
#[derive(Default)]
pub(super) struct Verifications(Mutex<State>);

#[derive(Default)]
struct State {
    /// The last one that an operator has requested.
    requested: SiteVerification,
    /// Its versions so far. Each request has a new counter, which also identifies it.
    compared: Arc<AtomicU64>,
    /// Why the required one has not finished.
    failure: Option<Failure>,
}

/// Its times are on the monotonic clock.
struct Failure {
    since: Duration,
    retry_at: Duration,
    error: String,
}

/// Forgets everything when its leader steps down, since another takes the requests from then on.
struct Term<'a>(&'a Verifications);

impl Drop for Term<'_> {
    fn drop(&mut self) {
        *lock(&self.0.0) = State::default();
    }
}

impl SiteService {
    /// Begins a verification. It takes the place of one that is running, which may have passed what the
    /// caller has just changed.
    pub fn verify(&self, _allowed: &Allowed, repair: bool) -> Result<SiteVerification> {
        let site = self.sites.site()?.ok_or(SiteError::NotPaired)?;
        if repair && !site.role.leads() {
            return reject("only the primary can repair: run this command there");
        }
        let state = VerificationState::Running;
        let requested = SiteVerification { state, repair, ..SiteVerification::default() };
        let mut own = lock(&self.verifications.0);
        (own.requested, own.compared) = (requested.clone(), Arc::default());
        Ok(requested)
    }

    /// The last verification that was requested from this leader.
    pub fn verification(&self, _allowed: &Allowed) -> Result<SiteVerification> {
        self.sites.site()?.ok_or(SiteError::NotPaired)?;
        let state = lock(&self.verifications.0);
        let compared_versions = state.compared.load(Ordering::Relaxed);
        Ok(SiteVerification { compared_versions, ..state.requested.clone() })
    }

    /// Runs comparisons until the future is dropped. Call it in a job of the leader.
    pub fn run_comparisons(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let _term = Term(&self.verifications);
            loop {
                self.run_required().await;
                self.run_requested().await;
                let is_unpaired = matches!(self.sites.site(), Ok(None));
                self.world.runtime.sleep(if is_unpaired { RETRY_MIN } else { INTERVAL }).await;
            }
        })
    }

    pub(super) fn verification_alerts(&self) -> Vec<Alert> {
        let mut messages = Vec::new();
        let remaining = self.sites.remaining_differences().unwrap_or_default();
        if remaining != Remaining::default() {
            messages.push(("differences", describe(&remaining)));
        }
        if let Some(Failure { since, error, .. }) = &lock(&self.verifications.0).failure
            && self.world.clock.monotonic() > *since + FAILURE_TIMEOUT
        {
            let message =
                format!("the standby is not current, because its comparison fails: {error}");
            messages.push(("comparison", message));
        }
        let alert = |(subject, message): (&str, String)| {
            Alert::new(AlertKind::Site, message).about(subject.to_owned())
        };
        messages.into_iter().map(alert).collect()
    }

    async fn run_required(&self) {
        let situation = self.sites.situation().ok();
        let situation =
            situation.filter(|it| it.primary == Some(Side::Here) && it.comparison.is_some());
        let Some(situation) = situation else {
            lock(&self.verifications.0).failure = None;
            return;
        };
        let retry_at = lock(&self.verifications.0).failure.as_ref().map(|it| it.retry_at);
        // While the rounds fail, the standby is away or lacks settings, and they report that.
        let is_failing = self.sites.observed().error.is_some();
        if is_failing || retry_at > Some(self.world.clock.monotonic()) {
            return;
        }
        let result = self.compare_as_required(situation).await;
        let (now, mut state) = (self.world.clock.monotonic(), lock(&self.verifications.0));
        let since = state.failure.as_ref().map_or(now, |it| it.since);
        state.failure = result.err().map(|error| {
            tracing::debug!(%error, "cannot compare the sites");
            let pause = (now.saturating_sub(since) / 4).clamp(RETRY_MIN, RETRY_MAX);
            Failure { since, retry_at: now + pause, error: error.to_string() }
        });
    }

    async fn compare_as_required(&self, situation: Situation) -> Result<()> {
        let (contact, shares_history) = self.contact_for_comparison().await?;
        if shares_history {
            let compared = AtomicU64::default();
            // Whether the standby is current must not wait for a count of unreadable versions.
            self.compare_in(&contact, situation, true, false, &compared, &|| false).await?;
        } else if let Some(comparison) = situation.comparison {
            self.sites.scan_all_again().await?;
            self.sites.finish_comparison(comparison).await?;
        }
        Ok(())
    }

    async fn run_requested(&self) {
        let (repair, compared) = {
            let state = lock(&self.verifications.0);
            if state.requested.state != VerificationState::Running {
                return;
            }
            (state.requested.repair, Arc::clone(&state.compared))
        };
        let result = self.compare_as_requested(repair, &compared).await;
        let mut state = lock(&self.verifications.0);
        if !Arc::ptr_eq(&state.compared, &compared) {
            return;
        }
        match result {
            // It begins again in the new situation.
            Ok(None) => compared.store(0, Ordering::Relaxed),
            Ok(Some(findings)) => state.requested = finished(repair, findings),
            Err(error) => {
                state.requested.state = VerificationState::Failed;
                state.requested.error = Some(error.to_string());
            }
        }
    }

    async fn compare_as_requested(
        &self,
        repair: bool,
        compared: &Arc<AtomicU64>,
    ) -> Result<Option<Findings>> {
        let (contact, shares_history) = self.contact_for_comparison().await?;
        if !shares_history {
            return reject("a verification needs this release on all nodes of both sites");
        }
        if repair {
            if self.sites.situation()?.primary != Some(Side::Here) {
                return reject("the other site does not follow this one: see `coffer site status`");
            }
            // So the pair is not current before the repair has ended, and another leader ends it.
            self.sites.require_comparison(Extras::Keep).await?;
        }
        let is_replaced = || !Arc::ptr_eq(&lock(&self.verifications.0).compared, compared);
        self.compare_in(&contact, self.sites.situation()?, repair, true, compared, &is_replaced)
            .await
    }

    /// Also returns whether the other site knows the calls of a comparison.
    async fn contact_for_comparison(&self) -> Result<(Contact, bool)> {
        let contact = self.contact(&self.sites.site()?.ok_or(SiteError::NotPaired)?)?;
        let reply = contact.call(Call::Hello { digest: None }).await?;
        Ok((contact, self.sites.shares_history(&reply.from)))
    }

    /// `None` if it was abandoned. If it `repairs`, it finishes the pending comparison.
    fn compare_in<'a>(
        &'a self,
        contact: &'a Contact,
        situation: Situation,
        repairs: bool,
        checks_damage: bool,
        compared: &'a AtomicU64,
        is_replaced: &'a (dyn Fn() -> bool + Sync),
    ) -> BoxFuture<'a, Result<Option<Findings>>> {
        Box::pin(async move {
            let holds = || !is_replaced() && self.sites.situation().is_ok_and(|it| it == situation);
            let change = pin!(async {
                while holds() {
                    self.world.runtime.sleep(INTERVAL).await;
                }
            });
            let work =
                self.sites.compare_sites(contact, situation, repairs, checks_damage, compared);
            let findings = match select(change, work).await {
                Either::Right((result, _)) if holds() => result?,
                _ => return Ok(None),
            };
            let own = situation.comparison.filter(|_| situation.primary == Some(Side::Here));
            if let Some(comparison) = own.filter(|_| repairs) {
                self.sites.finish_comparison(comparison).await?;
            }
            Ok(Some(findings))
        })
    }
}

fn describe(Remaining { buckets, versions, settings }: &Remaining) -> String {
    let names: Vec<&str> = buckets.iter().map(BucketName::as_str).collect();
    let parts = [
        (*versions > 0).then(|| format!("versions: {versions}, in {}", names.join(", "))),
        (*settings > 0).then(|| format!("settings: {settings}")),
    ];
    let parts: Vec<String> = parts.into_iter().flatten().collect();
    format!(
        "the sites differed when they were last compared ({}): run `coffer site verify --repair` \
         at the primary",
        parts.join("; ")
    )
}

fn finished(repair: bool, findings: Findings) -> SiteVerification {
    let versions = |it: Count| DifferentVersions {
        count: it.versions,
        examples: it.examples.into_iter().map(String::from).collect(),
    };
    let buckets = findings.buckets.into_iter().map(|it| BucketDifferences {
        name: it.name,
        only_here: versions(it.only_here),
        only_there: versions(it.only_there),
        different: versions(it.different),
    });
    let different_settings = findings.settings.len() as u64;
    let settings = findings.settings.into_iter().take(SETTINGS_SHOWN).map(|it| DifferentSetting {
        kind: it.name.kind,
        name: it.name.name,
        difference: match it.only_at {
            Some(Side::Here) => SettingDifference::OnlyHere,
            Some(Side::There) => SettingDifference::OnlyThere,
            None => SettingDifference::Different,
        },
    });
    SiteVerification {
        state: VerificationState::Finished,
        repair,
        buckets: buckets.collect(),
        different_settings,
        settings: settings.collect(),
        repaired_versions: findings.repaired_versions,
        repaired_settings: findings.repaired_settings,
        ..SiteVerification::default()
    }
}
