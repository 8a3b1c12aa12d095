//! The server's state and statistics, for the first page of the console.
//!
//! Most of it is read for each request. The sizes of all buckets are kept for a while.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use coffer_mgmt_api::{
    BucketSize, Drive, Drives, Forecast, Need, Overview, Start, State, Stored, Traffic,
};
use coffer_storage_engine::Engine;
use coffer_storage_engine::bucket::{BucketError, ListBuckets};
use coffer_types::{AccountId, Clock, Timestamp};

use crate::observability::health::{self, Health, Lifecycle, StoreHealth};
use crate::observability::traffic::UsageSample;

/// Before a day has passed, the growth rate is meaningless.
const DAY: Duration = Duration::from_hours(24);
/// Forecasts beyond this are not shown.
const DAYS_MAX: u32 = 5 * 365;
/// The maximum number of damage reports that are listed.
const DAMAGES_MAX: usize = 100;
/// How many of the largest buckets are listed.
const LARGEST: usize = 5;
/// Buckets that are listed at once.
const PAGE: usize = 1_000;
/// The sizes of all buckets are read again after this time for each bucket: 5,000 buckets take 25 ms,
/// every 200 s.
const REST: Duration = Duration::from_millis(40);
/// So few buckets are read every time.
const FEW: u64 = 100;

const NO_BACKUP: &str = "no backup yet, and parity does not protect against deletion or loss of \
                         the server: run `coffer backup create TARGET`";

const EPHEMERAL: &str = "this server is ephemeral: all data is deleted when it stops";

/// Knows the process and its store.
pub(crate) struct Overviews {
    pub(super) engine: Engine,
    /// Only users of the root account see all this, so it is the account that asks.
    root: AccountId,
    lifecycle: Arc<Lifecycle>,
    began: Timestamp,
    largest: Mutex<Option<Largest>>,
}

/// The largest buckets at some moment.
struct Largest {
    buckets: Vec<BucketSize>,
    read_again: Instant,
}

impl Overviews {
    /// For an open engine.
    pub(crate) fn new(
        engine: Engine,
        root: AccountId,
        lifecycle: Arc<Lifecycle>,
        clock: &dyn Clock,
    ) -> Self {
        let uptime = u64::try_from(lifecycle.uptime().as_millis()).unwrap_or(u64::MAX);
        let began = Timestamp::from_millis(clock.wall().as_millis().saturating_sub(uptime));
        Self { engine, root, lifecycle, began, largest: Mutex::default() }
    }

    /// The state now. `growth` is the stored bytes at two times, as far apart as they are known.
    pub(crate) fn read(&self, traffic: Traffic, growth: Option<[UsageSample; 2]>) -> Overview {
        let health = self.lifecycle.health();
        let (store, drives) = (health.store.as_ref(), health.protection.as_ref());
        // A drive without a size is one whose size could not be read.
        let drive = store.filter(|store| store.drive_total > 0).map(|store| Drive {
            total: store.drive_total,
            available: store.drive_available,
            stored: store.live_bytes,
            overhead: store.overhead_bytes,
            usable: drives.map_or(0, |drives| drives.usable),
            full: growth.map_or(Forecast::Unknown, |[first, last]| {
                forecast(first, last, store.drive_available)
            }),
        });
        Overview {
            state: state(health.state),
            began: self.began,
            start: health.start.as_ref().map(|start| Start {
                milliseconds: start.milliseconds,
                replayed: start.replayed_commands,
            }),
            drive,
            traffic,
            stored: store.and_then(|store| self.stored(store)),
            backup: health.backup.as_ref().and_then(|backup| backup.good),
            scrubbed: store.and_then(|store| store.scrubbed),
            certificate_expires_at: health.certificate.as_ref().and_then(|own| own.expires_at),
            index_verification_percent: drives.and_then(|it| it.index_verification_percent),
            writes_slowed: drives.is_some_and(|it| it.writes_slowed),
            needs: needs(&health, self.lifecycle.is_ephemeral),
        }
    }

    fn stored(&self, store: &StoreHealth) -> Option<Stored> {
        let StoreHealth { buckets, objects, bytes, .. } = *store;
        match self.largest(buckets) {
            Ok(largest) => Some(Stored { buckets, objects, bytes, largest }),
            Err(error) => {
                tracing::warn!(%error, "the sizes of the buckets cannot be read");
                None
            }
        }
    }

    fn largest(&self, count: u64) -> Result<Vec<BucketSize>, BucketError> {
        let mut kept = self.largest.lock().unwrap_or_else(PoisonError::into_inner);
        let begun = Instant::now();
        if let Some(largest) = kept.as_ref().filter(|largest| begun < largest.read_again) {
            return Ok(largest.buckets.clone());
        }
        let buckets = read_largest(&self.engine, self.root)?;
        let read_again =
            begun + REST * u32::try_from(count.saturating_sub(FEW)).unwrap_or(u32::MAX);
        *kept = Some(Largest { buckets: buckets.clone(), read_again });
        Ok(buckets)
    }
}

/// The largest buckets of an account, by their bytes.
fn read_largest(engine: &Engine, owner: AccountId) -> Result<Vec<BucketSize>, BucketError> {
    let mut largest = Vec::new();
    let mut list = ListBuckets { owner, prefix: String::new(), after: None, limit: PAGE };
    loop {
        let page = engine.list_buckets(&list)?;
        list.after = page.buckets.last().map(|bucket| bucket.name.to_string());
        for bucket in page.buckets {
            match engine.bucket_stats(&bucket.name) {
                Ok(stats) => largest.push(BucketSize {
                    name: bucket.name,
                    objects: stats.objects,
                    bytes: stats.bytes,
                }),
                // It was deleted since it was listed.
                Err(BucketError::NotFound(_)) => {}
                Err(error) => return Err(error),
            }
        }
        largest.sort_by(|one, other| {
            other.bytes.cmp(&one.bytes).then_with(|| one.name.cmp(&other.name))
        });
        largest.truncate(LARGEST);
        if !page.truncated || list.after.is_none() {
            return Ok(largest);
        }
    }
}

fn state(state: health::State) -> State {
    match state {
        health::State::Serving => State::Serving,
        health::State::Degraded => State::Degraded,
        health::State::Failed => State::Failed,
        // The API is not served until startup has finished.
        health::State::Starting | health::State::Stopping => State::Stopping,
    }
}

/// The alerts that the process can raise by itself.
fn needs(health: &Health, is_ephemeral: bool) -> Vec<Need> {
    let mut needs = Vec::new();
    if let Some(why) = health.write_refusal.clone() {
        needs.push(Need::WritesRefused { why });
    }
    if !health.damage.is_empty() {
        let found = health.damage.iter().take(DAMAGES_MAX).cloned().collect();
        needs.push(Need::Damaged { found, count: health.damage.len() as u64 });
    }
    let exposure = |all: &Drives| {
        // A cluster reports its redundancy once, so a node reports only its own drives.
        let is_local = health.cluster.is_none()
            || all.drives.iter().any(|drive| !drive.state.serves() || drive.damaged > 0);
        exposure(all, health.write_refusal.is_some())
            .filter(|_| is_local)
            .or_else(|| needed_scrub(all).filter(|_| health.damage.is_empty()))
            .or_else(|| shared_devices_warning(all, health.cluster.is_some()))
    };
    needs.extend(health.protection.as_ref().and_then(exposure).map(|why| Need::Drives { why }));
    if let Some(percent) = health.store.as_ref().and_then(StoreHealth::nearly_full) {
        needs.push(Need::DriveFull { percent });
    }
    if let Some(certificate) = &health.certificate {
        needs.extend(certificate.alert().map(|why| Need::Certificate { why }));
    }
    needs.extend(health.providers.iter().filter_map(|provider| {
        let why =
            format!("sign-in with {} is failing: {}", provider.kind, provider.problem.as_ref()?);
        Some(Need::Provider { why })
    }));
    needs.extend(health.clock_jump.as_ref().map(|jump| Need::Clock {
        why: format!("{jump}: if it is wrong, correct it; see docs/operations/durability.md"),
    }));
    let suspensions = health.providers.iter().filter_map(|provider| provider.suspensions.clone());
    needs.extend(suspensions.map(|why| Need::Provider { why }));
    let audit_problem = health.audit_file.as_ref().and_then(|file| file.problem.clone());
    needs.extend(audit_problem.map(|why| Need::AuditFile { why }));
    if is_ephemeral {
        needs.push(Need::Backup { why: EPHEMERAL.to_owned() });
    } else if let Some(backup) = &health.backup {
        needs.extend(backup.problem.clone().map(|why| Need::Backup { why }));
        needs.extend(backup.good.is_none().then(|| match &health.protection {
            Some(Drives { parity: 1.., .. }) => Need::Backup { why: NO_BACKUP.to_owned() },
            Some(_) => Need::OneCopy,
            // The status cannot be read, so the number of drives is unknown.
            None => {
                Need::Backup { why: "no backup yet: run `coffer backup create TARGET`".to_owned() }
            }
        }));
    }
    needs
}

/// Why several drives do not protect everything, and what to do.
fn exposure(all: &Drives, refuses_writes: bool) -> Option<String> {
    let count = all.redundancy.filter(|_| !all.safe || all.lacks_room)?;
    let away = all.drives.iter().filter(|drive| !drive.state.serves() && !drive.leaving);
    let away = away
        .map(|drive| format!("{} (slot {})", drive.path, drive.slot))
        .collect::<Vec<_>>()
        .join(", ");
    let todo = if !away.is_empty() && all.lacks_changes {
        format!(
            "offline drives: {away}. Reconnect them. If they are lost, restore a backup, or \
             restart with --accept-degraded --accept-loss to continue with what is left"
        )
    } else if !away.is_empty() && !all.accepts_drives {
        format!(
            "offline drives: {away}. Reconnect them. If they are lost, restart with \
             --accept-degraded, and replace them with `coffer drive add PATH`"
        )
    } else if !away.is_empty() {
        format!(
            "offline drives: {away}. Reconnect them, or replace them with `coffer drive add PATH`"
        )
    } else if all.lacks_room {
        "not enough free space to rebuild or drain: add a drive with `coffer drive add \
         PATH`"
            .to_owned()
    } else if count.unreadable.extents > 0 {
        "some objects have lost too many shards: reconnect their drives, or delete the \
         objects"
            .to_owned()
    } else if let Some(scrub) = needed_scrub(all) {
        scrub
    } else if all.pace == 0 {
        "the rebuild is paused: resume it with `coffer drive throttle 33`".to_owned()
    } else if refuses_writes {
        "redundancy is restored once writes are accepted again".to_owned()
    } else if count.reduced.extents + count.last_copy.extents == 0
        && all.drives.iter().any(|drive| drive.leaving && drive.state.serves())
    {
        "a drive is being drained: `coffer status` shows the progress".to_owned()
    } else {
        "redundancy is being verified and rebuilt: `coffer status` shows the progress".to_owned()
    };
    Some(match count.last_copy.bytes {
        0 => todo,
        last => {
            format!("{} would be lost if one more drive failed; {todo}", crate::units::bytes(last))
        }
    })
}

fn needed_scrub(all: &Drives) -> Option<String> {
    let drives = all.drives.iter().filter(|drive| drive.needs_scrub);
    let paths = drives.map(|drive| drive.path.as_str()).collect::<Vec<_>>().join(", ");
    all.need_scrub().then(|| {
        format!(
            "corruption was found on {paths}: check the disk. The store is not healthy until a \
             scrub has verified the rest; if that was canceled, run `coffer scrub`"
        )
    })
}

/// A warning if parity does not protect against the failure of a disk as it seems to.
pub fn shared_devices(all: &Drives) -> Option<String> {
    shared_devices_warning(all, all.node.is_some())
}

fn shared_devices_warning(all: &Drives, has_other_nodes: bool) -> Option<String> {
    let names = |slots: &Vec<u16>| slots.iter().map(u16::to_string).collect::<Vec<_>>().join(", ");
    let groups: Vec<_> = all.shared_devices.iter().map(names).collect();
    let largest = all.shared_devices.iter().map(Vec::len).max()?;
    let effect = if !has_other_nodes && largest > all.parity.into() {
        "loses data"
    } else {
        "takes several drives offline"
    };
    Some(format!(
        "drives share a device ({}), so the failure of one disk {effect}: put each drive on its \
         own disk",
        groups.join("; ")
    ))
}

/// When the available bytes will be used up, if the stored bytes go on growing as they did between
/// two samples.
fn forecast(first: UsageSample, last: UsageSample, available: u64) -> Forecast {
    let watched = Duration::from_secs(last.time.as_secs().saturating_sub(first.time.as_secs()));
    if watched < DAY {
        return Forecast::Unknown;
    }
    let grown = u128::from(last.stored.saturating_sub(first.stored));
    let seconds = u128::from(available) * u128::from(watched.as_secs());
    let days = seconds.checked_div(grown * u128::from(DAY.as_secs()));
    match days.and_then(|days| u32::try_from(days).ok()) {
        Some(days) if days <= DAYS_MAX => Forecast::Within { days },
        _ => Forecast::NotSoon,
    }
}

#[cfg(test)]
mod tests {
    use coffer_storage_engine::engine::EngineStatus;

    use super::*;
    use crate::observability::health::tests::vitals;

    const GIB: u64 = 1 << 30;

    #[test]
    fn a_forecast_needs_a_day_and_growth() {
        let start = Timestamp::default();
        let after = |hours: u64, stored: u64| UsageSample {
            time: start.plus(Duration::from_hours(hours)),
            stored: stored * GIB,
        };
        let forecast = |last| forecast(after(0, 100), last, 500 * GIB);
        assert_eq!(forecast(after(23, 200)), Forecast::Unknown);
        assert_eq!(forecast(after(24, 105)), Forecast::Within { days: 100 });
        assert_eq!(forecast(after(48, 105)), Forecast::Within { days: 200 });
        assert_eq!(forecast(after(24, 100)), Forecast::NotSoon);
        assert_eq!(forecast(after(24, 90)), Forecast::NotSoon);
        assert_eq!(forecast(after(24 * 30, 101)), Forecast::NotSoon);
    }

    fn needs_of(status: EngineStatus, damage: &[&str]) -> Vec<Need> {
        let lifecycle = Lifecycle::begin();
        lifecycle.serving(vitals(status, damage));
        needs(&lifecycle.health(), false)
    }

    #[test]
    fn an_unreadable_status_is_not_taken_for_one_drive() {
        let lifecycle = Lifecycle::begin();
        lifecycle.serving(vitals(EngineStatus::default(), &[]));
        let needs = needs(&Health { protection: None, ..lifecycle.health() }, false);
        assert!(matches!(needs[..], [Need::Backup { .. }]), "{needs:?}");
    }

    #[test]
    fn what_is_wrong_needs_somebody() {
        assert_eq!(needs_of(EngineStatus::default(), &[]), [Need::OneCopy]);
        let refusal = Some("the drive is full".to_owned());
        let status = EngineStatus { write_refusal: refusal, ..EngineStatus::default() };
        let needs = needs_of(status, &["photos/a: rot"; 101]);
        assert_eq!(needs[0], Need::WritesRefused { why: "the drive is full".to_owned() });
        let Need::Damaged { found, count } = &needs[1] else { panic!("{needs:?}") };
        assert_eq!((found.len(), *count, found[0].as_str()), (100, 101, "photos/a: rot"));
    }

    #[test]
    fn a_drain_with_full_redundancy_is_not_called_a_rebuild() {
        use coffer_storage_engine::engine::{DriveReport, Redundancy};
        let drives = vec![DriveReport { is_leaving: true, ..DriveReport::default() }];
        let mut status = EngineStatus { drives, ..EngineStatus::default() };
        (status.safety.redundancy, status.safety.pace) = (Some(Redundancy::default()), 33);
        let needs = needs_of(status, &[]);
        assert!(matches!(&needs[0], Need::Drives { why } if why.contains("drained")), "{needs:?}");
    }

    #[test]
    fn a_drive_is_nearly_full_above_85_percent() {
        let full = |drive_available| {
            let status =
                EngineStatus { drive_total: 1_000, drive_available, ..EngineStatus::default() };
            needs_of(status, &[]).len() == 2
        };
        assert_eq!((full(151), full(150), full(149), full(0)), (false, false, true, true));
        assert_eq!(needs_of(EngineStatus::default(), &[]).len(), 1, "a size that is not known");
    }
}
