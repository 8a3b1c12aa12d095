//! Sizes and triggers so small that a run of a few hundred operations meets all of them.

use std::time::Duration;

use coffer_storage_engine::Limits;

use crate::rng::Rng;

/// Objects up to this size are written to the log together with their command.
pub(crate) const SMALL_MAX: usize = 4 << 10;

/// Draws limits for drives of a few MiB, in about the proportions that the product gives to a small
/// real drive: scenarios that fill a drive depend on them.
pub(crate) fn draw_for_drive(capacity: u64, rng: &mut Rng) -> Limits {
    let segment_len = *rng.pick(&[128 << 10, 256 << 10]);
    Limits {
        segment_len,
        pool_target: 3,
        fragment_max: 16 << 10,
        checkpoint_commands: rng.between(100, 1_000),
        checkpoint_bytes: usize::try_from(capacity / 64).expect("a small drive"),
        overlay_max: 1 << 20,
        checkpoint_log_bytes: 4 * segment_len,
        held_log_max: (capacity / 32).max(2 * segment_len),
        part_min: 0,
        sweep_rows: 40,
        remember_completion: Duration::from_hours(24),
        look_every: Duration::from_millis(250),
        ..draw(rng)
    }
}

/// Draws limits for the nodes of a cluster. Each of them repeats all checkpoints and index snapshots,
/// so those are rarer.
pub(crate) fn draw_for_node(rng: &mut Rng) -> Limits {
    Limits {
        checkpoint_commands: rng.between(40, 400),
        checkpoint_bytes: 64 << 10,
        checkpoint_log_bytes: *rng.pick(&[256 << 10, 1 << 20]),
        held_log_max: *rng.pick(&[256 << 10, 1 << 20, 4 << 20]),
        part_min: 0,
        mark_after: Duration::from_secs(1),
        trim_after: Duration::from_secs(15),
        ..draw(rng)
    }
}

/// Draws the limits of one run.
#[allow(clippy::needless_update)] // what a run does not care about stays as on a real drive
pub(crate) fn draw(rng: &mut Rng) -> Limits {
    let segment_len: u64 = *rng.pick(&[64 << 10, 64 << 10, 128 << 10, 256 << 10]);
    let limits = Limits {
        segment_len,
        pool_target: 1 + rng.index(3),
        small_max: SMALL_MAX,
        fragment_max: *rng.pick(&[4 << 10, 16 << 10]),
        md5_apart_min: SMALL_MAX,
        write_back: *rng.pick(&[4 << 10, 16 << 10, 8 << 20]),
        log_batch_max: 32 << 10,
        queue_bytes: 256 << 10,
        checkpoint_commands: rng.between(10, 80),
        checkpoint_bytes: *rng.pick(&[8 << 10, 64 << 10]),
        overlay_max: 256 << 10,
        checkpoint_log_bytes: *rng.pick(&[32 << 10, 64 << 10, 256 << 10]),
        index_cache: 256 << 10,
        held_log_max: segment_len * rng.between(1, 3),
        part_min: *rng.pick(&[0, 1, 64, 2_000]),
        sweep_rows: *rng.pick(&[5, 8, 8, 40]),
        remember_completion: *rng.pick(&[
            Duration::from_hours(24),
            Duration::from_hours(24),
            Duration::from_millis(20),
            Duration::from_secs(3),
        ]),
        mark_after: Duration::from_millis(*rng.pick(&[5, 1_000])),
        trim_after: Duration::from_millis(*rng.pick(&[20, 3_000, 15_000])),
        pack_max: 48 << 10,
        chunk_rows: 4,
        ..Limits::for_drive(1 << 30)
    };
    // Derived from another draw, so that a seed keeps all its other choices.
    let variant = usize::try_from(limits.checkpoint_commands).expect("a small number");
    Limits {
        // Some runs begin with the indexes of an older format, which are then converted.
        creates_runs: variant % 3 != 1,
        packing_delay: Duration::from_millis([1, 2_000, 30_000][variant / 3 % 3]),
        ..limits
    }
}
