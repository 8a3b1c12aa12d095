//! Rehearsals: the order of commands around them, and rows that no client sees.

use super::*;
use crate::metadata::command::RehearsalCommand;
use crate::metadata::tables::{
    ALIASES, ATTRIBUTES, COMMANDS_SEEN, COMPLETIONS, EXTENTS, NULLS, OBJECTS, PARTS, REFS, UPLOADS,
    VERSIONS,
};
use crate::model::Versioning;

const BEGIN: Command = Command::Rehearsal(RehearsalCommand::Begin);
const STOP: Command = Command::Rehearsal(RehearsalCommand::Stop);
const UNDO: Command = Command::Rehearsal(RehearsalCommand::Undo { limit: 1 });

fn rehearsed(command: Command) -> Command {
    Command::Rehearsed(Box::new(command))
}

fn discard(machine: &mut Machine) {
    machine.apply(&STOP);
    while machine.apply(&UNDO) == (Outcome::Swept { idle: false, prefix: None }) {
        machine.assert_consistent();
    }
    machine.sweep();
    machine.assert_consistent();
}

fn rows(machine: &Machine) -> Vec<(Vec<u8>, Vec<u8>)> {
    let view = machine.view();
    let tables = [
        OBJECTS,
        VERSIONS,
        NULLS,
        ALIASES,
        ATTRIBUTES,
        EXTENTS,
        REFS,
        UPLOADS,
        PARTS,
        COMPLETIONS,
        COMMANDS_SEEN,
    ];
    let rows = tables.into_iter().flat_map(|table| query::with_prefix(&view, table, &[]));
    rows.map(|row| row.map(|(key, value)| (key.to_vec(), value.to_vec())).expect("readable"))
        .collect()
}

#[test]
fn every_row_returns_under_each_kind_of_versioning() {
    for versioning in [Versioning::Off, Versioning::Enabled, Versioning::Suspended] {
        let mut machine = Machine::new();
        let null = machine.write(&put("a", 1, 5, false));
        machine.write(&Command::SetVersioning { bucket: BUCKET, versioning });
        let access = |byte| AttributeChange::Access(Some(vec![byte]));
        let other = machine.write(&put("b", 2, 6, false));
        machine.write(&set("b", other, access(1)));
        let before = rows(&machine);

        machine.apply(&BEGIN);
        for command in [
            copy("b2", source("b", other.0)),
            set("a", null, access(2)),
            set("b", other, access(3)),
            put("a", 3, 7, false),
            delete("a", Some(VersionName::Null)),
            delete("b", None),
            begin("open"),
        ] {
            machine.write(&rehearsed(command));
            machine.assert_consistent();
        }
        let upload = UploadId(machine.write(&rehearsed(begin("a"))).0);
        let bytes = PartBytes::New(extents(4, 8));
        let changed = machine.write(&rehearsed(part("a", upload, 1, 8, bytes))).0;
        machine.write(&rehearsed(complete("a", upload, changed, &[(1, 8)], false)));
        discard(&mut machine);

        assert_eq!(rows(&machine), before, "{versioning:?}");
        assert_eq!(machine.garbage(), 2, "only the extents of the rehearsal");
    }
}

#[test]
fn no_write_crosses_the_beginning_or_the_end() {
    let mut machine = Machine::new();
    let earlier = UploadId(machine.write(&begin("u")).0);
    let before = rows(&machine);
    assert_eq!(machine.apply(&rehearsed(put("early", 1, 5, false))), Outcome::Fenced);
    machine.apply(&BEGIN);
    assert_eq!(machine.apply(&put("of-the-primary", 2, 5, false)), Outcome::Fenced);
    let continued = part("u", earlier, 1, 5, PartBytes::New(extents(3, 5)));
    assert_eq!(machine.apply(&rehearsed(continued)), Outcome::Fenced);
    assert_eq!(machine.apply(&UNDO), Outcome::Done, "it was not stopped");
    machine.apply(&STOP);
    assert_eq!(machine.apply(&rehearsed(put("late", 4, 5, false))), Outcome::Fenced);
    discard(&mut machine);
    assert_eq!(machine.apply(&rehearsed(put("later", 5, 5, false))), Outcome::Fenced);
    assert_eq!((rows(&machine), machine.garbage()), (before, 5));
    machine.write(&put("of-the-primary", 6, 5, false));
}

#[test]
fn a_bucket_that_only_the_rehearsal_has_emptied_stays() {
    let mut machine = Machine::new();
    machine.write(&put("a", 1, 5, false));
    machine.apply(&BEGIN);
    machine.write(&rehearsed(delete("a", None)));
    let seal = Command::SealBucket { bucket: BUCKET };
    assert_eq!(machine.apply(&seal), Outcome::Fenced);
    assert_eq!(machine.apply(&rehearsed(seal)), Outcome::Fenced);
    discard(&mut machine);
    assert!(shown(&machine, "a"));
}
