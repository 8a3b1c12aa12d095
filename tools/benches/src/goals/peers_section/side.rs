//! The rounds of one server in a comparison.
//!
//! A round is a fixed number of requests, timed until the last response. A fixed time would not do:
//! concurrent large requests finish in waves, and a short window catches a whole wave or none.

use std::collections::BTreeSet;
use std::time::Duration;

use super::deployment::Deployment;
use super::table::Row;
use crate::goals::Bench;
use crate::goals::object_section::{clean_run, plan};
use crate::goals::rounds::Rounds;
use crate::load::{Kind, Measurement, Plan, Sending, prepare};

/// The objects that a row reads have this many bytes, which is more than a CPU's caches hold.
const READ_SET_BYTES: usize = 320 << 20;
/// Limits the read set of small objects, which some peers write slowly.
const READ_SET_OBJECTS: u64 = 1_000;
/// A quick round writes at most this much, and a full one twice as much.
const WRITE_BYTES: usize = 320 << 20;
/// A warm-up batch of this length predicts the rate well enough.
const WARM_UP_SECONDS: f64 = 0.2;

/// A server, and what it has measured in the current row.
pub(super) struct Side {
    pub(super) deployment: Deployment,
    pub(super) rounds: Rounds,
    /// The buckets that exist, with their read sets.
    buckets: BTreeSet<String>,
    /// No number is written twice, so nothing is overwritten or deduplicated.
    next_object: u64,
    /// Requests per second in the last batch.
    rate: f64,
}

impl Side {
    pub(super) fn new(deployment: Deployment) -> Self {
        Self {
            deployment,
            rounds: Rounds::default(),
            buckets: BTreeSet::new(),
            next_object: READ_SET_OBJECTS,
            rate: 0.0,
        }
    }

    /// Begins a row: writes its read set, and runs uncounted batches that verify the bytes.
    pub(super) fn warm_up(&mut self, bench: &Bench, row: &Row) -> anyhow::Result<()> {
        self.rounds = Rounds::default();
        let plan = self.plan(bench, row);
        if !self.buckets.contains(&plan.bucket) {
            prepare(self.deployment.entry().endpoint(), &plan)?;
            self.buckets.insert(plan.bucket.clone());
        }
        // Reads pick objects at random, and a server that wrote with direct I/O has none cached.
        let mut count = bounded(row, bench.quick, 2 * plan.objects);
        loop {
            let batch = self.run(plan.clone(), count)?;
            let next = bounded(row, bench.quick, 4 * count);
            if batch.seconds >= WARM_UP_SECONDS || next == count {
                return Ok(());
            }
            count = next;
        }
    }

    pub(super) fn measure_round(&mut self, bench: &Bench, row: &Row) -> anyhow::Result<()> {
        let seconds = if bench.quick { 1.0 } else { 3.0 };
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "an estimate")]
        let count = bounded(row, bench.quick, (self.rate * seconds) as u64);
        // Comparing bytes would take time from the cores that the server needs.
        let measured = self.run(Plan { verify: false, ..self.plan(bench, row) }, count)?;
        self.rounds.add(measured);
        Ok(())
    }

    fn run(&mut self, plan: Plan, count: u64) -> anyhow::Result<Measurement> {
        let plan = Plan { first: self.next_object, count: Some(count), ..plan };
        self.next_object += count;
        let measured = clean_run(self.deployment.entry(), &plan)?;
        self.rate = measured.all.per_second;
        Ok(measured)
    }

    fn plan(&self, bench: &Bench, row: &Row) -> Plan {
        let objects = match row.kind {
            Kind::Put => 0,
            _ => READ_SET_OBJECTS.min((READ_SET_BYTES / row.size) as u64),
        };
        let bucket = format!("set-{objects}-{}", row.size);
        row.form.apply(Plan {
            size: row.size,
            concurrency: row.clients,
            objects,
            warmup: Duration::ZERO,
            duration: None,
            pids: self.deployment.pids(),
            sending: Sending { part_size: row.part_size, distinct: true, ..Sending::default() },
            ..plan(bench, self.deployment.entry(), row.kind, &bucket)
        })
    }
}

/// Adjusts a number of requests, so that every client has one and writes do not fill the disk.
fn bounded(row: &Row, quick: bool, count: u64) -> u64 {
    let bytes = if quick { WRITE_BYTES } else { 2 * WRITE_BYTES };
    let most = if row.kind == Kind::Put { (bytes / row.size) as u64 } else { u64::MAX };
    count.min(most).max(row.clients as u64)
}

#[cfg(test)]
mod tests {
    use super::super::table::GROUPS;
    use super::*;

    #[test]
    fn every_client_has_a_request_and_writes_are_bounded() {
        for row in GROUPS.iter().flat_map(|group| group.rows) {
            assert_eq!(bounded(row, true, 0), row.clients as u64, "{:?}", row.goals);
            let bytes = bounded(row, true, 1 << 30) * row.size as u64;
            assert_eq!(bytes <= WRITE_BYTES as u64, row.kind == Kind::Put, "{:?}", row.goals);
        }
    }
}
