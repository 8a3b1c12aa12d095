//! Quotas are exact, and count what a write replaces.

use super::*;
use crate::metadata::command::BucketSetting;
use crate::model::Versioning;

fn quota(bytes: u64) -> Command {
    Command::SetBucket { bucket: BUCKET, setting: BucketSetting::Quota(Some(bytes)) }
}

#[test]
fn only_growth_beyond_the_quota_is_rejected() {
    let mut machine = Machine::new();
    machine.write(&quota(10));
    let first = machine.write(&put("a", 1, 6, false));
    assert_eq!(machine.apply(&put("b", 2, 5, false)), Outcome::QuotaExceeded);
    assert_eq!(machine.garbage(), 1);
    assert_eq!(machine.apply(&copy("b", source("a", first.0))), Outcome::QuotaExceeded);
    machine.write(&put("a", 3, 10, false));
    machine.write(&quota(1));
    machine.write(&put("a", 4, 9, false));
    machine.write(&Command::SetVersioning { bucket: BUCKET, versioning: Versioning::Enabled });
    assert_eq!(machine.apply(&put("a", 5, 1, false)), Outcome::QuotaExceeded);
    machine.write(&delete("a", None));
    machine.write(&Command::SetVersioning { bucket: BUCKET, versioning: Versioning::Suspended });
    machine.write(&put("a", 6, 9, false));
    machine.assert_consistent();
}

#[test]
fn parts_count_and_a_full_bucket_completes_its_uploads() {
    let mut machine = Machine::new();
    machine.write(&quota(10));
    let upload = UploadId(machine.write(&begin("a")).0);
    let new = |number, counter, size| {
        part("a", upload, number, size, PartBytes::New(extents(counter, size)))
    };
    machine.write(&new(1, 1, 8));
    assert_eq!(machine.apply(&new(2, 2, 3)), Outcome::QuotaExceeded);
    assert_eq!(machine.apply(&put("b", 3, 3, false)), Outcome::QuotaExceeded);
    let changed = machine.write(&new(1, 4, 10));
    machine.write(&complete("a", upload, changed.0, &[(1, 10)], false));
    machine.assert_consistent();
}

#[test]
fn a_batch_is_judged_by_its_net_growth() {
    let mut machine = Machine::new();
    machine.write(&quota(10));
    machine.write(&put("a", 1, 10, false));
    let mut replace = |counter, size| {
        let Command::PutVersion(new) = put("b", counter, size, false) else { unreachable!() };
        let old = Write::Delete(BUCKET, key("a"), WriteCondition::default());
        // Each write of a batch takes one of the positions before it.
        machine.apply(&Command::Noop);
        machine.apply(&Command::WriteBatch(vec![Write::Put(new), old]))
    };
    let why = Box::new(Outcome::QuotaExceeded);
    assert_eq!(replace(2, 11), Outcome::WriteRefused { write: 0, why });
    assert!(replace(3, 10).took_effect());
    machine.assert_consistent();
}
