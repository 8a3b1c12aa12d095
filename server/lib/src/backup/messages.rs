//! Progress and results in words, the same for the console and the command line.

use coffer_cli_common::speed::ByteRate;
use coffer_control_plane::RestoredPolicy;
use coffer_environment::config::Location;
use coffer_environment::units::{bytes, utc};
use coffer_mgmt_api::{Backup, Backups, JobState};
use coffer_storage_engine::backup::{
    BackupError, Description, Made, Progress, Replaced, Repository, RestoredObjects, Stage,
    Summary, Tiered, Verified,
};
use coffer_storage_engine::bucket::BucketInfo;

/// Problems and keys that a message names.
const NAMED: usize = 10;
const CORRUPT: &str = "Corrupt: one of its files is missing or damaged";
const LACKS: &str = "Incomplete: the store could not read some objects";
const UNREACHED: &str = "Incomplete: a tier was unavailable, so its data was not checked or copied";

/// What the notes of a backup about settings begin with; the others are about users.
pub(crate) const SETTING: &str = "setting ";

/// How a job has ended.
#[derive(Clone, Debug)]
pub struct JobOutcome {
    /// Its final state.
    pub state: JobState,
    /// The result, for the user.
    pub message: String,
}

impl JobOutcome {
    /// An outcome with this state and message.
    pub fn new(state: JobState, message: String) -> Self {
        Self { state, message }
    }
}

/// The progress of a job at one moment.
#[derive(Clone, Copy, Debug)]
pub struct ProgressSample {
    /// What the job is doing.
    pub stage: Stage,
    /// Bytes processed in this stage.
    pub done: u64,
    /// Bytes that the stage has in all; 0 if that is unknown.
    pub expected: u64,
}

impl ProgressSample {
    pub(crate) fn of(progress: &Progress) -> Self {
        let (stage, done, expected) = progress.read();
        Self { stage, done, expected }
    }
}

/// Watches the progress of a job, to compute its rate.
#[derive(Default)]
pub struct RateMeter {
    stage: Stage,
    /// The rate since that stage was first seen.
    rate: ByteRate,
}

impl RateMeter {
    /// A progress line, with the rate since the stage was first seen.
    pub fn describe(&mut self, ProgressSample { stage, done, expected }: ProgressSample) -> String {
        if self.stage != stage {
            *self = Self { stage, rate: ByteRate::default() };
        }
        match stage {
            Stage::Waiting => "Waiting until the indexes are verified after startup".to_owned(),
            Stage::Preparing => "Checking the target".to_owned(),
            Stage::Pruning => "Removing old backups".to_owned(),
            Stage::Checking => self.rate.describe("Checking the last backup", done, expected),
            Stage::Rows => self.rate.describe("Metadata", done, expected),
            Stage::Bytes => self.rate.describe("Data", done, expected),
        }
    }
}

/// What a backup holds.
pub(crate) fn holds(number: u64, summary: &Summary) -> String {
    let Summary { time, buckets, objects, .. } = *summary;
    let (time, size) = (utc(time), bytes(summary.bytes));
    let tiered = match summary.tiered {
        Tiered { bytes: 0, .. } => String::new(),
        Tiered { bytes: len, is_included: true } => {
            format!(", including {} from tiers", bytes(len))
        }
        Tiered { bytes: len, .. } => format!(", of which {} are only in tiers", bytes(len)),
    };
    format!("Backup {number} of {time} (buckets: {buckets}, objects: {objects}, {size}{tiered})")
}

pub(super) fn made(made: &Made, target: &Location) -> JobOutcome {
    let Made {
        number,
        summary,
        has_key,
        last_with_key,
        not_pruned,
        unavailable,
        tier_problem,
        damaged_files,
        protected,
        is_versioned,
    } = made;
    let (backup, copied) = (holds(*number, summary), bytes(summary.written));
    let with = if *has_key { "with" } else { "without" };
    let mut text =
        vec![format!("{backup} was created {with} the store key; {copied} copied to {target}.")];
    // Damage is reported once the drives are back: only then is it known which objects it concerns.
    if *unavailable > 0 {
        text.push(
            "It is missing objects that cannot be read while drives are offline: reconnect the \
             drives that `coffer status` lists, then back up again."
                .to_owned(),
        );
    } else if let Some(problem) = tier_problem {
        text.push(format!(
            "It is incomplete, because the data in a tier could not be checked or read ({problem}): \
             see `coffer tier list`, then back up again."
        ));
    } else if summary.lacking > 0 {
        text.push(
            "It is missing objects that are corrupt in the store: `coffer object unreadable` lists \
             them, and says what to do."
                .to_owned(),
        );
    }
    if let Some(last) = last_with_key {
        text.push(format!(
            "The store key has changed, so the passphrase restores nothing newer than backup \
             {last}: create one backup with --passphrase-file."
        ));
    }
    text.extend(not_pruned.iter().map(|why| format!("Older backups were not removed: {why}.")));
    let state = if text.len() == 1 { JobState::Done } else { JobState::Damaged };
    if *damaged_files > 0 {
        text.push(format!(
            "Corrupt files of earlier backups, which this one does not depend on: {damaged_files}. \
             Check the target's disk, and run `coffer backup verify`."
        ));
    }
    if *protected > 0 {
        text.push(format!(
            "Backups kept from before the store moved to this volume: {protected}. If no other \
             copy of it is in use, a backup with --take-over prunes them."
        ));
    }
    if *is_versioned {
        text.push(
            "The bucket is versioned, so pruning frees space only if a lifecycle rule expires \
             noncurrent versions."
                .to_owned(),
        );
    }
    JobOutcome::new(state, text.join(" "))
}

pub(crate) fn verified(verified: &Verified) -> JobOutcome {
    let Verified { whole, damaged, problems, .. } = verified;
    if problems.is_empty() {
        let (count, read) = (whole.len(), bytes(verified.bytes));
        let text = if verified.needing_tiers.is_empty() {
            format!("All backups are intact ({count}); {read} verified.")
        } else {
            format!(
                "The files of all backups ({count}) are intact; {read} verified. Backups {:?} also \
                 need data in tiers, which was not checked.",
                Vec::from_iter(&verified.needing_tiers)
            )
        };
        return JobOutcome::new(JobState::Done, text);
    }
    // A new backup rewrites only the files that it needs itself.
    let advice = if whole.last() > damaged.last() {
        "The newest backup is intact. A new one would not repair the older ones."
    } else {
        "Create a new backup, which copies the corrupt data again. Older backups may stay corrupt."
    };
    let text = format!(
        "Corrupt backups: {:?}; intact: {:?}. {advice} Problems ({}): {}.",
        Vec::from_iter(damaged),
        Vec::from_iter(whole),
        problems.len(),
        problems[..problems.len().min(NAMED)].join("; "),
    );
    JobOutcome::new(JobState::Damaged, text)
}

/// Sentences about the protections that the saved bucket had. A bucket that already existed keeps
/// its own.
pub(super) fn restored_settings(
    saved: &BucketInfo,
    into: &BucketInfo,
    policy: RestoredPolicy,
) -> Vec<String> {
    let saved_policy = |how| format!("The bucket policy of the backup is {how}.");
    let mut text = Vec::from_iter(match policy {
        RestoredPolicy::None => None,
        RestoredPolicy::Saved => Some(saved_policy("in effect")),
        RestoredPolicy::Other => {
            Some(saved_policy("not in effect: check who can access the bucket"))
        }
        RestoredPolicy::Closed => Some(format!(
            "Only you and the root account can access {}, until you change its bucket policy.",
            into.name
        )),
    });
    let retains = |bucket: &BucketInfo| bucket.lock.is_some_and(|lock| lock.default.is_some());
    for (setting, is_missing) in [
        ("default encryption", saved.encryption.is_some() && into.encryption.is_none()),
        ("default retention", retains(saved) && !retains(into)),
    ] {
        text.extend(is_missing.then(|| {
            format!("The bucket lacks the {setting} that it had in the backup: check its settings.")
        }));
    }
    text
}

pub(super) fn restored(
    number: u64,
    summary: &Summary,
    done: &RestoredObjects,
    repairs: Replaced,
    settings: Vec<String>,
) -> JobOutcome {
    let RestoredObjects { restored, same, left_out, newer, without_key, damaged, damaged_keys } =
        done;
    let from = format!("backup {number} of {}", utc(summary.time));
    let mut text = vec![format!("From {from}. Objects restored: {restored}.")];
    text.extend((*same > 0).then(|| format!("Already present: {same}.")));
    text.extend((*newer > 0).then(|| format!("Skipped because they changed since: {newer}.")));
    text.extend((*left_out > 0).then(|| format!("Versions not restored: {left_out}.")));
    if newer + left_out > 0 {
        text.push("To get everything, restore into a new bucket.".to_owned());
    }
    text.extend((*without_key > 0).then(|| {
        format!(
            "Versions that cannot be read because their encryption key is missing: {without_key}. \
             To get the key back, restore a backup from before it was deleted, with its \
             passphrase if the store key has changed."
        )
    }));
    let JobOutcome { state, message } = repaired(repairs);
    text.extend((repairs != Replaced::default()).then_some(message));
    text.extend(settings);
    if restored + same + newer + damaged == 0 {
        text.push("It has no objects to restore: an older backup may have some.".to_owned());
    }
    if *damaged == 0 {
        return JobOutcome::new(state, text.join(" "));
    }
    let keys: Vec<_> =
        damaged_keys.iter().take(NAMED).map(coffer_types::ObjectKey::as_str).collect();
    text.push(format!(
        "Corrupt in the backup: {damaged}, including {keys:?}; try an older backup."
    ));
    JobOutcome::new(JobState::Damaged, text.join(" "))
}

pub(super) fn no_match(number: u64) -> JobOutcome {
    let text = format!(
        "No objects match in backup {number}, so nothing was changed: check the prefix, or choose \
         an older backup."
    );
    JobOutcome::new(JobState::Failed, text)
}

pub(super) fn replaced(number: u64, summary: &Summary, done: Replaced) -> JobOutcome {
    let JobOutcome { state, message } = repaired(done);
    JobOutcome::new(state, format!("From backup {number} of {}. {message}", utc(summary.time)))
}

fn repaired(done: Replaced) -> JobOutcome {
    let Replaced { repaired, not_saved, not_written } = done;
    let mut text = vec![format!("Unreadable versions repaired: {repaired}.")];
    text.extend(
        (not_saved > 0).then(|| {
            format!("Missing or corrupt in this backup: {not_saved}; try another backup.")
        }),
    );
    text.extend((not_written > 0).then(|| {
        format!("Could not be written: {not_written}. A tier may be unavailable. While drives are \
             offline, a fifth of the space is kept for uploads; check `coffer status`, and try again.")
    }));
    if done == Replaced::default() {
        text.push("None is known to be unreadable; `coffer scrub` finds hidden damage.".to_owned());
    }
    let state = if not_saved + not_written == 0 { JobState::Done } else { JobState::Damaged };
    JobOutcome::new(state, text.join(" "))
}

pub(crate) async fn list(repository: &Repository) -> Result<Backups, BackupError> {
    let listed = repository.list().await?;
    let last_with_key = listed.iter().find_map(|(number, description)| {
        description.as_ref().ok()?.sealed_key.as_ref().map(|_| *number)
    });
    let shown = |(number, description): (u64, Result<Description, BackupError>)| match description {
        Ok(Description { summary, sealed_key, is_damaged, .. }) => {
            let Summary { time, objects, bytes, written, lacking, tiered, .. } = summary;
            let gap = if summary.lost() > 0 { LACKS } else { UNREACHED };
            // Each backup takes the key over from the one before, unless the store has another.
            let lacks_key = last_with_key.filter(|last| *last < number).map(|last| {
                format!("Lacks the new store key: the passphrase opens nothing after backup {last}")
            });
            let damage = is_damaged.then_some(CORRUPT).or((lacking > 0).then_some(gap));
            let problem = damage.map(str::to_owned).or(lacks_key);
            let has_store_key = Some(sealed_key.is_some());
            let Tiered { bytes: tiered_bytes, is_included: includes_tiers } = tiered;
            Backup {
                number,
                time: Some(time),
                objects,
                bytes,
                written,
                problem,
                has_store_key,
                tiered_bytes,
                includes_tiers,
            }
        }
        Err(error) => Backup { number, problem: Some(error.to_string()), ..Backup::default() },
    };
    Ok(Backups { backups: listed.into_iter().map(shown).collect() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_backup_is_advised_only_if_the_newest_is_corrupt() {
        let advises = |whole: &[u64], damaged: &[u64]| {
            let result = Verified {
                whole: whole.iter().copied().collect(),
                damaged: damaged.iter().copied().collect(),
                problems: vec!["a file is corrupt".to_owned()],
                ..Verified::default()
            };
            verified(&result).message.contains("Create a new backup")
        };
        assert!(advises(&[], &[1]));
        assert!(advises(&[1], &[2, 3]));
        assert!(!advises(&[4], &[1, 2, 3]));
    }
}
