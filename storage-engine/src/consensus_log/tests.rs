//! The consensus log through power cuts, damage, full drives and lost drives.

use std::path::{Path, PathBuf};
use std::time::Duration;

use super::format::{self, Header, Revision};
use super::*;
use crate::drive::testing::{Fate, TestWorld, engine_config, small_limits};
use crate::{Engine, EngineConfig};

struct Fixture {
    world: TestWorld,
    config: EngineConfig,
    engine: Engine,
    log: ConsensusLog,
}

impl Fixture {
    fn new(drives: usize) -> Self {
        let drives = (0..drives).map(|number| format!("/drive-{number}").into()).collect();
        Self::open(TestWorld::new(), EngineConfig { drives, ..engine_config(small_limits()) })
    }

    fn open(world: TestWorld, config: EngineConfig) -> Self {
        let opening = Engine::open(config.clone(), world.ports.clone());
        let (engine, _) = world.runtime.run(opening).unwrap();
        let log = world.runtime.run(engine.consensus_log()).unwrap();
        Self { world, config, engine, log }
    }

    /// Cuts the power, and changes the drives before the next start.
    fn restart(self, change: impl FnOnce(&TestWorld)) -> Self {
        let world = self.world.after_power_cut(|_| Fate::Old);
        change(&world);
        Self::open(world, self.config)
    }

    fn write(
        &mut self,
        keep_from: u64,
        append_at: u64,
        words: &str,
    ) -> Result<(), ConsensusLogError> {
        let entries = words.split_whitespace().map(Vec::from).collect();
        let write = LogWrite { state: b"vote".to_vec(), keep_from, append_at, entries };
        self.world.runtime.run(self.log.write(&write))
    }

    fn words(&mut self) -> String {
        let first = self.log.indexes().start;
        let entries = self.world.runtime.run(self.log.read(first, usize::MAX)).unwrap();
        String::from_utf8(entries.join(&b' ')).unwrap()
    }

    fn files(&self) -> Vec<PathBuf> {
        let names = self.world.disk.names().into_iter();
        names.filter(|path| path.ends_with("consensus.redb")).collect()
    }
}

fn corrupt(world: &TestWorld, file: &Path, word: &[u8]) {
    world.disk.change(file, |bytes| {
        for at in 0..bytes.len() {
            if bytes[at] == word[0] && bytes[at..].starts_with(word) {
                bytes[at] ^= 1;
            }
        }
    });
}

#[test]
fn golden_header() {
    let revision = Revision { start: 2, sequence: 3 };
    let header = Header { revision, entries: 4..5, state: b"vote".to_vec() };
    let golden =
        b"\x01\x02\0\0\0\0\0\0\0\x03\0\0\0\0\0\0\0\x04\0\0\0\0\0\0\0\x05\0\0\0\0\0\0\0vote";
    assert_eq!(header.encode(), golden);
    assert_eq!(Header::decode(golden), Ok(header));
    assert!(Header::decode(&golden[..32]).is_err());
    assert_eq!(Header::decode(&[2]), Err(ConsensusLogError::UnknownVersion(2)));
}

#[test]
fn a_checksum_binds_a_row_to_its_key() {
    assert_eq!(format::with_checksum(0, b""), 0x2d06_8005_38d3_94c2_u64.to_le_bytes());
    let row = format::with_checksum(7, b"entry");
    assert_eq!(format::verified(7, &row), Some(&b"entry"[..]));
    assert_eq!(format::verified(8, &row), None);
}

#[test]
fn appends_truncations_and_trims_survive_a_power_cut() {
    let mut fixture = Fixture::new(1);
    fixture.write(5, 5, "a b c d").unwrap();
    fixture.write(6, 7, "x").unwrap();
    let mut fixture = fixture.restart(|_| ());
    assert_eq!(fixture.words(), "b x");
    assert_eq!(fixture.log.state(), b"vote");
    fixture.write(100, 100, "").unwrap();
    assert_eq!(fixture.restart(|_| ()).log.indexes(), 100..100);
}

#[test]
fn a_write_that_found_the_drive_full_can_be_repeated() {
    let mut fixture = Fixture::new(1);
    fixture.write(1, 1, "a").unwrap();
    for calls in 0..2 {
        fixture.world.disk.lack_space_after(calls);
        let index = 2 + u64::from(calls);
        assert!(matches!(fixture.write(1, index, "b"), Err(ConsensusLogError::Unavailable(_))));
        fixture.world.disk.cancel_lack_of_space();
        fixture.write(1, index, "b").unwrap();
    }
    // The first write after a start is a checkpoint.
    for calls in 0..3 {
        fixture = fixture.restart(|_| ());
        fixture.world.disk.lack_space_after(calls);
        let index = 4 + u64::from(calls);
        assert!(matches!(fixture.write(1, index, "c"), Err(ConsensusLogError::Unavailable(_))));
        fixture.world.disk.cancel_lack_of_space();
        fixture.write(1, index, "c").unwrap();
    }
    assert_eq!(fixture.restart(|_| ()).words(), "a b b c c c");
}

#[test]
fn a_failed_flush_is_never_retried_and_trusted() {
    let mut fixture = Fixture::new(1);
    fixture.write(1, 1, "a").unwrap();
    fixture.world.disk.fail_flush_after(0);
    for _ in 0..2 {
        assert!(matches!(fixture.write(1, 2, "b"), Err(ConsensusLogError::Unavailable(_))));
    }
}

#[test]
fn damage_is_repaired_from_another_copy_or_else_reported() {
    for drives in [1, 2] {
        let mut fixture = Fixture::new(drives);
        fixture.write(1, 1, "first").unwrap();
        fixture.write(1, 2, "latest").unwrap();
        fixture.world.runtime.run(fixture.log.seal()).unwrap();
        for file in fixture.files() {
            fixture = fixture.restart(|world| corrupt(world, &file, b"latest"));
            assert_eq!(fixture.log.damage().is_some(), drives == 1);
            if drives > 1 {
                assert_eq!(fixture.words(), "first latest");
                fixture.write(1, 3, "").unwrap();
            }
        }
    }
}

#[test]
fn a_start_without_any_one_drive_finds_the_last_write() {
    for lost in 0..3 {
        let mut fixture = Fixture::new(3);
        fixture.write(1, 1, "a").unwrap();
        let drive = fixture.config.drives[lost].clone();
        let away = Path::new("/away");
        let mut fixture = fixture.restart(|world| world.disk.move_folder(&drive, Some(away)));
        fixture.write(1, 2, "b").unwrap();
        let mut fixture = fixture.restart(|world| world.disk.move_folder(away, Some(&drive)));
        assert_eq!(fixture.words(), "a b");
    }
}

#[test]
fn a_new_drive_gets_a_copy_without_a_write() {
    let mut fixture = Fixture::new(1);
    fixture.write(1, 1, "a").unwrap();
    let runtime = &fixture.world.runtime;
    fixture.world.ports.file_system.create_dir(Path::new("/added")).unwrap();
    runtime.run(fixture.engine.add_drive(Path::new("/added"))).unwrap();
    runtime.run(fixture.log.rebalance()).unwrap();
    runtime.run_for(Duration::from_secs(1));
    assert_eq!(fixture.files().len(), 2);
}

#[test]
fn the_file_shrinks_after_a_backlog_and_keeps_later_writes() {
    let mut fixture = Fixture::new(1);
    fixture.world.disk.set_capacity(1 << 30);
    fixture.write(1, 1, &format!("{} ", "x".repeat(3000)).repeat(1000)).unwrap();
    fixture.write(1, 1001, "a").unwrap();
    fixture.write(1001, 1002, "b").unwrap();
    let size = |fixture: &Fixture| fixture.world.disk.device_bytes(&fixture.files()[0]).len();
    assert!(size(&fixture) > 3 << 20);
    for _ in 0..mirrored::SHRINK_EVERY {
        fixture.world.runtime.run(fixture.log.rebalance()).unwrap();
    }
    assert!(size(&fixture) < 2 << 20);
    fixture.write(1001, 1003, "c").unwrap();
    assert_eq!(fixture.restart(|_| ()).words(), "a b c");
}

#[test]
fn golden_journal_record() {
    let header = Header { entries: 4..5, ..Header::default() };
    let head = b"\x07\0\0\0\0\0\0\0\x2c\0\0\0\x21\0\0\0";
    let record = [head.to_vec(), header.encode(), b"\x03\0\0\0put".to_vec()].concat();
    let mut golden = format::with_checksum(0, &record);
    golden.resize(4096, 0);
    let mut written = journal::Journal::new(6, header.clone());
    written.restart(7);
    assert_eq!(written.next_record(&[b"put".to_vec()]).unwrap().bytes, golden);

    let replay = |generation, bytes: &[u8]| {
        let mut read = journal::Journal::new(generation, Header::default());
        read.replay(bytes).map(|()| read)
    };
    let read = replay(7, &golden).unwrap();
    assert_eq!(read.header, header);
    assert_eq!(read.entries[&4], b"put");
    assert!(replay(8, &golden).unwrap().entries.is_empty());
    assert!(matches!(replay(6, &golden), Err(journal::Damage::LostCheckpoint)));
    for at in 0..record.len() + 8 {
        let mut changed = golden.clone();
        changed[at] ^= 0xff;
        assert!(replay(7, &changed).unwrap().entries.is_empty());
        assert!(replay(7, &golden[..at]).unwrap().entries.is_empty());
    }
}

#[test]
fn journal_and_database_agree_through_checkpoints_and_power_cuts() {
    let mut fixture = Fixture::new(1);
    let mut words: Vec<String> = Vec::new();
    let mut first = 1;
    for step in 0..200_usize {
        if step % 7 == 6 {
            words.truncate(words.len() - 2);
        }
        if step % 11 == 10 {
            words.drain(..6);
            first += 6;
        }
        let len = if step == 185 { journal::LEN } else { step % 5 * 1500 };
        let word = format!("{step}{}", "x".repeat(len));
        fixture.write(first, first + words.len() as u64, &word).unwrap();
        words.push(word);
        if [4, 6, 110, 111, 185, 199].contains(&step) {
            fixture = fixture.restart(|_| ());
        }
        assert!(fixture.words().split(' ').eq(&words), "step {step}");
    }
}

#[test]
fn only_the_last_record_of_the_journal_may_be_torn() {
    let restart_without = |word: &[u8]| {
        let mut fixture = Fixture::new(1);
        for (index, word) in (1..).zip(["first", "second", "third"]) {
            fixture.write(1, index, word).unwrap();
        }
        let file = fixture.files().remove(0);
        fixture.restart(|world| corrupt(world, &file, word))
    };
    assert!(restart_without(b"first").log.damage().is_some());
    assert!(restart_without(b"second").log.damage().is_some());
    let mut torn = restart_without(b"third");
    assert_eq!(torn.log.damage(), None);
    torn.write(1, 3, "other").unwrap();
    assert_eq!(torn.restart(|_| ()).words(), "first second other");
}
