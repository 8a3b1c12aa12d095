//! Clients change a key between its evaluation and the batch that carries out the verdict.

use super::*;
use crate::lifecycle::batch::{Batch, HintCursor};
use crate::lifecycle::rules::OpenBucket;
use crate::metadata::command::{Command, ExpiryBatch, LifecycleCommand};
use crate::metadata::lifecycle::PackedRules;

/// Evaluates everything as it will be in two days.
fn evaluate(it: &Fixture) -> ExpiryBatch {
    let bucket = OpenBucket::find(&it.store, &it.target()).expect("found");
    let packed = PackedRules::read(&bucket.view, bucket.id).expect("read");
    let revision = bucket.settings.lifecycle.expect("it has rules");
    let mut now = now(&it.store);
    now.clock = now.clock.plus(2 * DAY);
    let (rules, clock) = (&packed.open().expect("decodes"), &it.store.clock_history());
    let residents = it.store.residents().expect("known");
    let mut batch = Batch {
        bucket: &bucket,
        rules,
        residents,
        revision,
        now,
        clock,
        budget: 100,
        verdicts: Vec::new(),
    };
    batch.add_hinted(&mut HintCursor::default()).expect("read");
    ExpiryBatch { bucket: bucket.id, revision, date: now.clock, keys: batch.verdicts, scan: None }
}

fn propose(it: &Fixture, batch: ExpiryBatch) {
    let command = Command::Lifecycle(LifecycleCommand::Expire(batch));
    it.run(it.store.propose(it.bucket.group, command)).expect("applied");
    it.pass(Duration::ZERO);
}

/// Makes `change` after the evaluation, and returns what is left after the batch.
fn race(it: &Fixture, change: impl FnOnce()) -> String {
    let batch = evaluate(it);
    assert!(batch.removals() > 0);
    it.pass(2 * DAY);
    change();
    propose(it, batch);
    it.contents()
}

#[test]
fn a_batch_from_the_future_or_for_other_rules_is_rejected() {
    let it = Fixture::without_job(Versioning::Off, false);
    it.set_rules(&[expire("", 1)]);
    it.put("k", 1);
    propose(&it, evaluate(&it));
    assert_eq!(it.contents(), "k:1");
    assert_eq!(race(&it, || it.set_rules(&[expire("", 9)])), "k:1");
}

#[test]
fn a_rewritten_or_retagged_object_stays_and_the_others_go() {
    let it = Fixture::without_job(Versioning::Off, false);
    it.set_rules(&[expire("r", 1), tagged("t", expire("", 1))]);
    for name in ["rewritten", "tag-changed", "tag-kept"] {
        it.put(name, 1);
        it.change(name, None, AttributeChange::Tags(tags("t")));
    }
    it.put("rewritten", 1);
    let left = race(&it, || {
        it.put("rewritten", 1);
        it.change("tag-changed", None, AttributeChange::Tags(tags("other")));
    });
    assert_eq!(left, "rewritten:1 tag-changed:1");
    assert_eq!((it.status().total.due, it.status().total.done.total()), (3, 1));
}

#[test]
fn a_version_that_is_current_or_kept_again_stays() {
    for keep in [None, Some(1)] {
        let it = Fixture::without_job(Versioning::Enabled, false);
        it.set_rules(&[noncurrent(1, keep)]);
        let [.., newest] = [1, 2, 3].map(|len| it.put("k", len).version);
        assert_eq!(race(&it, || it.delete("k", newest)), "k:2 k:1");
    }
}

#[test]
fn new_versions_do_not_hold_up_the_removal_of_old_ones() {
    let it = Fixture::without_job(Versioning::Enabled, false);
    it.set_rules(&[noncurrent(1, None)]);
    it.put("k", 1);
    it.put("k", 2);
    assert_eq!(race(&it, || drop(it.put("k", 3))), "k:3 k:2");
    it.start_job();
    it.pass(2 * DAY);
    assert_eq!(it.contents(), "k:3");
}

#[test]
fn a_marker_stays_if_the_version_behind_it_does() {
    let it = Fixture::without_job(Versioning::Enabled, true);
    it.set_rules(&[noncurrent(1, None), remove_markers()]);
    let version = it.put("k", 1).version;
    it.delete("k", None);
    let hold = || it.change("k", version, AttributeChange::LegalHold(LegalHold::requested(true)));
    assert_eq!(race(&it, hold), "k:- k:1");
}
