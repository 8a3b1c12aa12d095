//! The server's state and statistics, for the first page of the console.
//!
//! Most of it is read for each request. The sizes of all buckets are kept for a while.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use coffer_alerts::AlertService;
use coffer_mgmt_api::{BucketSize, Drive, Forecast, Overview, Start, State, Stored, Traffic};
use coffer_storage_engine::Engine;
use coffer_storage_engine::bucket::{BucketError, ListBuckets};
use coffer_types::{AccountId, Clock, Timestamp};

use crate::observability::alerts;
use crate::observability::health::{self, Lifecycle, StoreHealth};
use crate::observability::traffic::UsageSample;

/// Before a day has passed, the growth rate is meaningless.
const DAY: Duration = Duration::from_hours(24);
/// Forecasts beyond this are not shown.
const DAYS_MAX: u32 = 5 * 365;
/// How many of the largest buckets are listed.
const LARGEST: usize = 5;
/// Buckets that are listed at once.
const PAGE: usize = 1_000;
/// The sizes of all buckets are read again after this time for each bucket: 5,000 buckets take 25 ms,
/// every 200 s.
const REST: Duration = Duration::from_millis(40);
/// So few buckets are read every time.
const FEW: u64 = 100;

/// Knows the process and its store.
pub struct Overviews {
    pub(super) engine: Engine,
    pub(super) alerts: Arc<AlertService>,
    /// Only users of the root account see all this, so it is the account that asks. Its id changes
    /// when the store becomes a standby.
    access: Arc<coffer_access::Access>,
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
    pub fn new(
        engine: Engine,
        alerts: Arc<AlertService>,
        access: Arc<coffer_access::Access>,
        lifecycle: Arc<Lifecycle>,
        clock: &dyn Clock,
    ) -> Self {
        let uptime = u64::try_from(lifecycle.uptime().as_millis()).unwrap_or(u64::MAX);
        let began = Timestamp::from_millis(clock.wall().as_millis().saturating_sub(uptime));
        Self { engine, alerts, access, lifecycle, began, largest: Mutex::default() }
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
        // An index that cannot be read raises its own alert.
        let settings = self.alerts.settings().unwrap_or_default();
        let own = alerts::of_health(&health, self.lifecycle.is_ephemeral, settings.storage_percent);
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
            site: self.lifecycle.paired_site(),
            alerts: self.alerts.local(own, &settings),
        }
    }

    fn stored(&self, store: &StoreHealth) -> Option<Stored> {
        let StoreHealth { buckets, objects, bytes, compression_saved_bytes, .. } = *store;
        match self.largest(buckets) {
            Ok(largest) => {
                Some(Stored { buckets, objects, bytes, compression_saved_bytes, largest })
            }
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
        let buckets =
            read_largest(&self.engine, self.access.root().expect("an open store has one").id)?;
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
    use super::*;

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
}
