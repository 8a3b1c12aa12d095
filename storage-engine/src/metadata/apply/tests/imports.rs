//! Imported versions: their ids resolve, and they replace nothing that a client wrote or locked.

use super::*;
use crate::metadata::command::{
    BucketSetting, ExtendedWrite, FeedCommand, ObjectWrite, RestoreVersion, Restored,
};
use crate::model::{ForeignId, LegalHold, LockConfiguration, VersionIdentity, Versioning};

fn versioned() -> Machine {
    let mut machine = Machine::new();
    machine.write(&Command::SetVersioning { bucket: BUCKET, versioning: Versioning::Enabled });
    machine
}

/// Imports a version of the key `a`. Its size tells it from the others.
fn import(name: VersionName, size: u64, after: Option<VersionSeq>) -> Command {
    let Command::PutVersion(put) = put("a", size, size, false) else { panic!("a put") };
    let restore = RestoreVersion {
        after,
        modified: Timestamp::from_millis(9),
        version: Restored::Whole(put),
    };
    let write = ObjectWrite::Import(Box::new(restore), name);
    Command::Extended(Box::new(ExtendedWrite { write, extras: WriteExtras::default() }))
}

fn size_of(machine: &Machine, name: VersionName) -> Option<u64> {
    machine.assert_consistent();
    let (view, key) = (machine.view(), key("a"));
    let at = query::KeyView::new(&view, BUCKET, &settings(&view), &key);
    query::version(at, name).unwrap().map(|(_, row)| row.size)
}

#[test]
fn a_replica_takes_its_id_from_a_version_that_only_this_site_has() {
    let mut machine = versioned();
    let own = machine.write(&put("a", 1, 1, false));
    let identity = |machine: &Machine, name| {
        let (view, key) = (machine.view(), key("a"));
        let at = query::KeyView::new(&view, BUCKET, &settings(&view), &key);
        query::version(at, name).unwrap().map(|(seq, row)| row.identity(seq)).unwrap()
    };
    let local = identity(&machine, VersionName::Seq(own));
    let [contested, local_renamed] = local.ids();
    let [_, renamed] = VersionIdentity { modified: Timestamp::from_millis(9), ..local }.ids();
    machine.write(&import(renamed.into(), 2, Some(own)));

    let version = VersionIdentity { id: contested, ..identity(&machine, renamed.into()) };
    let set = Box::new(FeedCommand::SetId { key: key("a"), version });
    for _ in 0..2 {
        assert_eq!(machine.apply(&Command::BucketFeed(BUCKET, set.clone())), Outcome::Done);
        let sizes = [contested, local_renamed, renamed].map(|id| size_of(&machine, id.into()));
        assert_eq!(sizes, [Some(2), Some(1), None]);
    }
}

#[test]
fn an_id_resolves_until_its_version_is_deleted_or_dropped() {
    let (mut machine, name) = (versioned(), VersionName::Foreign(ForeignId::digest_of("1")));
    let first = machine.write(&import(name, 1, None));
    assert!(!machine.apply(&import(name, 2, Some(first))).took_effect());
    assert_eq!(
        (size_of(&machine, name), size_of(&machine, VersionName::Seq(first))),
        (Some(1), None)
    );
    machine.write(&drop_up_to(first.0, true));
    assert_eq!(size_of(&machine, name), None);
    machine.write(&import(name, 3, None));
    machine.sweep();
    assert_eq!(size_of(&machine, name), Some(3));
    machine.write(&delete("a", Some(name)));
    assert_eq!(size_of(&machine, name), None);
}

#[test]
fn a_write_does_not_get_the_id_of_an_imported_version() {
    let mut machine = versioned();
    let taken = VersionName::Seq(VersionSeq(machine.next + 1));
    machine.write(&import(taken, 1, None));
    let Outcome::Put { version: own, .. } = machine.apply(&put("a", 2, 2, false)) else {
        panic!("stored")
    };
    assert_eq!([taken, own].map(|name| size_of(&machine, name)), [Some(1), Some(2)]);
    machine.write(&delete("a", Some(taken)));
    assert_eq!([taken, own].map(|name| size_of(&machine, name)), [None, Some(2)]);
}

#[test]
fn a_null_version_replaces_only_an_imported_one_without_a_lock() {
    let mut machine = Machine::new();
    let own = machine.write(&put("a", 1, 1, false));
    assert!(!machine.apply(&import(VersionName::Null, 2, None)).took_effect());
    assert!(!machine.apply(&import(VersionName::Null, 3, Some(own))).took_effect());
    assert_eq!((size_of(&machine, VersionName::Null), machine.garbage()), (Some(1), 2));

    let (mut machine, setting) = (versioned(), BucketSetting::Lock(LockConfiguration::default()));
    machine.write(&Command::SetBucket { bucket: BUCKET, setting });
    let first = machine.write(&import(VersionName::Null, 1, None));
    let second = machine.write(&import(VersionName::Null, 2, Some(first)));
    machine.write(&set("a", second, AttributeChange::LegalHold(LegalHold::requested(true))));
    assert!(matches!(
        machine.apply(&import(VersionName::Null, 3, Some(second))),
        Outcome::Locked(_)
    ));
    assert_eq!(size_of(&machine, VersionName::Null), Some(2));
}
