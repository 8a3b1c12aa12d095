//! Attributes and envelopes come and go with their versions.

use super::*;
use crate::metadata::command::Encoded;
use crate::metadata::rows::{Transform, VersionRow};
use crate::metadata::tables::ATTRIBUTES;
use crate::model::{Tag, Tags, Versioning};

fn tags(value: &str) -> Tags {
    Tags::of_object(vec![Tag { key: "k".to_owned(), value: value.to_owned() }]).expect("valid")
}

fn tagged(value: &str) -> Attributes {
    Attributes { tags: tags(value), ..Attributes::default() }
}

fn encoded(stored_size: u64, envelope: u8) -> WriteExtras {
    WriteExtras { attributes: None, encoded: Some(Encoded::encrypted(stored_size, vec![envelope])) }
}

fn rows(machine: &Machine) -> usize {
    query::with_prefix(&machine.view(), ATTRIBUTES, &[]).count()
}

fn version(machine: &Machine, name: &str, position: VersionSeq) -> VersionRow {
    let row = query::get(&machine.view(), &version_key(BUCKET, name.as_bytes(), position));
    row.expect("readable").expect("there")
}

#[test]
fn empty_attributes_cost_nothing() {
    let mut machine = Machine::new();
    assert_eq!(with(put("a", 1, 5, false), Attributes::default()), put("a", 1, 5, false));
    let position = machine.write(&put("a", 1, 5, false));
    machine.write(&set("a", position, AttributeChange::Tags(Tags::default())));
    assert!(!settings(&machine.view()).has_attributes);
}

#[test]
fn each_kind_of_write_stores_its_own_attributes() {
    let mut machine = Machine::new();
    let original = machine.write(&with(put("a", 1, 5, false), tagged("put")));
    let plain = machine.write(&copy("b", source("a", original.0)));
    let copied = machine.write(&with(copy("c", source("a", original.0)), tagged("copy")));
    let upload = UploadId(machine.write(&with(begin("d"), tagged("upload"))).0);
    let changed = machine.write(&part("d", upload, 1, 5, PartBytes::New(extents(2, 5))));
    let completed = machine.write(&complete("d", upload, changed.0, &[(1, 5)], false));
    let found = |name, position| machine.attributes(name, position).map(|row| row.attributes);
    assert_eq!(found("a", original), Some(tagged("put")));
    assert_eq!(found("b", plain), None);
    assert_eq!(found("c", copied), Some(tagged("copy")));
    assert_eq!(found("d", completed), Some(tagged("upload")));
    machine.assert_consistent();
}

#[test]
fn attributes_are_removed_with_their_version() {
    let mut machine = Machine::new();
    for (counter, name) in (1..).zip(["replaced", "deleted", "emptied", "dropped"]) {
        machine.write(&with(put(name, counter, 5, false), tagged("x")));
    }
    machine.write(&put("replaced", 5, 5, false));
    machine.write(&delete("deleted", None));
    machine.write(&set("emptied", VersionSeq(4), AttributeChange::Tags(Tags::default())));
    assert_eq!(rows(&machine), 1);
    machine.write(&drop_up_to(machine.next - 1, true));
    machine.write(&Command::SealBucket { bucket: BUCKET });
    machine.write(&Command::DropBucket { bucket: BUCKET });
    machine.sweep();
    assert_eq!(rows(&machine), 0);
}

#[test]
fn a_change_applies_only_to_the_version_that_it_names() {
    let mut machine = Machine::new();
    let change = AttributeChange::Tags(tags("x"));
    let replaced = machine.write(&put("a", 1, 5, false));
    let older = machine.write(&put("a", 2, 5, false));
    assert_eq!(machine.apply(&set("a", replaced, change.clone())), Outcome::VersionGone);
    machine.write(&Command::SetVersioning { bucket: BUCKET, versioning: Versioning::Enabled });
    let marker = machine.write(&delete("a", None));
    assert_eq!(machine.apply(&set("a", marker, change.clone())), Outcome::VersionGone);
    let of_current = SetAttribute {
        bucket: BUCKET,
        key: key("a"),
        position: older,
        must_be_current: true,
        change: change.clone(),
    };
    assert_eq!(machine.apply(&Command::SetAttribute(Box::new(of_current))), Outcome::VersionGone);
    machine.write(&set("a", older, AttributeChange::Access(Some(vec![7]))));
    let both = Attributes { access: Some(vec![7]), ..tagged("x") };
    assert_eq!(
        machine.apply(&set("a", older, change.clone())),
        Outcome::AttributesSet(Box::new(both))
    );
    machine.write(&drop_up_to(machine.next - 1, true));
    assert_eq!(machine.apply(&set("a", older, change)), Outcome::VersionGone);
    machine.assert_consistent();
}

#[test]
fn encrypted_versions_are_counted_by_their_plaintext() {
    let mut machine = Machine::new();
    let Command::PutVersion(stored) = put("a", 1, 21, false) else { panic!("a put") };
    let small = Command::PutVersion(PutVersion { size: 5, ..stored });
    let small = machine.write(&small.with_extras(encoded(21, 1)));
    let upload = UploadId(machine.write(&begin("b").with_extras(encoded(0, 2))).0);
    let first = part("b", upload, 1, 7, PartBytes::New(extents(2, 23)));
    let changed = machine.write(&first.with_extras(encoded(23, 3)));
    let completion = complete("b", upload, changed.0, &[(1, 7)], false);
    let completed = machine.write(&completion.with_extras(encoded(23, 2)));
    let copied = machine.write(&copy("c", source("b", completed.0)));
    for (name, position, size, envelope) in
        [("a", small, 5, 1), ("b", completed, 7, 2), ("c", copied, 7, 2)]
    {
        let row = version(&machine, name, position);
        assert_eq!((row.size, row.stored_size), (size, size + 16));
        assert_eq!(
            (row.transform.clone(), row.key_envelope.as_deref()),
            (Transform::Encrypted, Some(&[envelope][..]))
        );
        let runs = query::stored_runs(&machine.view(), BUCKET, &row).expect("readable");
        assert_eq!(runs.iter().map(|run| run.len).sum::<u64>(), row.stored_size);
    }
    assert_eq!(query::stats(&machine.view(), BUCKET).expect("readable").counts.bytes, 19);
    machine.assert_consistent();
}

#[test]
fn a_rejected_batch_releases_the_extents_of_its_extended_writes() {
    let mut machine = Machine::new();
    let Command::PutVersion(version) = put("a", 1, 5, false) else { panic!("a put") };
    let extras = WriteExtras { attributes: Some(Box::new(tagged("x"))), encoded: None };
    let batch =
        vec![Write::Put(version).with_extras(extras), Write::RequireEmpty(BUCKET, String::new())];
    assert!(!machine.apply(&Command::WriteBatch(batch)).took_effect());
    assert_eq!((rows(&machine), machine.garbage()), (0, 1));
    machine.assert_consistent();
}
