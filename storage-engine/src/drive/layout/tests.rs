//! First starts, broken and foreign folders.

use super::*;
use crate::drive::health::DriveHealth;
use crate::drive::layout::folder::LookError;
use crate::drive::pool::SegmentPool;
use crate::drive::testing::{Fate, ROOT, TestWorld, small_limits};
use crate::format::roster::Roster;
use crate::format::segment::Stream;
use crate::format::store_key::StoreKeyId;
use crate::ports::WriteClass;

fn open(world: &TestWorld) -> Result<OpenedDrive, DriveRefused> {
    open_with(world, None)
}

fn open_with(world: &TestWorld, given_key: Option<StoreKey>) -> Result<OpenedDrive, DriveRefused> {
    open_or_rebuild(world, given_key, false)
}

fn open_or_rebuild(
    world: &TestWorld,
    given_key: Option<StoreKey>,
    may_rebuild: bool,
) -> Result<OpenedDrive, DriveRefused> {
    let limits = small_limits();
    let root = Path::new(ROOT);
    let open = OpenDrive { root, given_key, limits: &limits, may_format: true, may_rebuild };
    open_drive(&world.ports, &open)
}

/// A drive that was used, with both copies of its identity.
fn used(world: &TestWorld) -> Identity {
    let opened = open(world).expect("an empty folder");
    let acquired = pool(world, &opened).acquire(Stream::Log, WriteClass::Normal, 1);
    acquired.expect("a segment");
    keep(&world.disk, &opened.paths, &opened.identity).expect("written");
    opened.identity
}

#[test]
fn the_identity_changes_on_a_drive_without_a_free_byte() {
    let world = TestWorld::new();
    let OpenedDrive { paths, mut identity, .. } = open(&world).expect("formatted");
    let fs = &*world.ports.file_system;
    keep(fs, &paths, &identity).expect("there is room for the copy");
    world.disk.set_capacity(world.disk.used());
    identity.roster.epoch.counter += 1;
    keep(fs, &paths, &identity).expect("it needs no room");
    assert_eq!(open(&world).expect("opens").identity, identity);
}

fn pool(world: &TestWorld, opened: &OpenedDrive) -> SegmentPool {
    SegmentPool::open(&world.ports, opened, &small_limits(), DriveHealth::default()).expect("opens")
}

fn id_path() -> PathBuf {
    DrivePaths::new(ROOT).id()
}

/// The message of an error, without its causes.
fn words(error: &DriveRefused) -> String {
    error.to_string()
}

#[test]
fn a_first_start_makes_everything_and_a_second_finds_it() {
    let world = TestWorld::new();
    let first = open(&world).expect("an empty folder");
    assert!(first.formatted);
    assert_eq!(pool(&world, &first).segments().len(), small_limits().pool_target + 3);
    let (identity, key) = (first.identity.clone(), first.store_key.clone());
    drop(first);
    let second = open(&world).expect("a formed drive");
    assert!(!second.formatted);
    assert_eq!(second.identity, identity);
    assert_eq!(second.store_key, key);
}

#[test]
fn the_first_start_of_a_large_drive_writes_little() {
    let world = TestWorld::new();
    let limits = Limits::for_drive(4 << 40);
    let open = OpenDrive {
        root: Path::new(ROOT),
        given_key: None,
        limits: &limits,
        may_format: true,
        may_rebuild: false,
    };
    let opened = open_drive(&world.ports, &open).expect("an empty folder");
    let bytes: u64 = SegmentPool::open(&world.ports, &opened, &limits, DriveHealth::default())
        .expect("opens")
        .segments()
        .iter()
        .map(|segment| segment.len)
        .sum();
    assert!(bytes <= 128 << 20, "{bytes}");
}

#[test]
fn a_first_start_without_enough_space_says_how_much_it_needs() {
    let world = TestWorld::new();
    world.disk.set_capacity(small_limits().segment_len);
    let refused = open(&world).expect_err("there is space for one segment");
    let DriveRefused::Io { source, .. } = &refused else { panic!("{refused}") };
    let cause = source.to_string();
    assert!(cause.starts_with("no space left: a new store needs "), "{cause}");
}

#[test]
fn a_second_process_is_kept_out() {
    let world = TestWorld::new();
    let first = open(&world).expect("an empty folder");
    let refused = open(&world).expect_err("locked");
    assert!(words(&refused).contains("in use by another process"), "{refused}");
    drop(first);
    open(&world).expect("the lock is free again");
}

#[test]
fn a_deleted_lock_file_lets_no_second_process_in() {
    let world = TestWorld::new();
    let first = open(&world).expect("an empty folder");
    world.disk.remove(&first.paths.lock());
    let refused = open(&world).expect_err("locked");
    assert!(matches!(refused, DriveRefused::Locked { .. }), "{refused}");
    drop(first);
    open(&world).expect("the lock is free again");
}

#[test]
fn a_process_of_an_earlier_version_is_noticed() {
    let world = TestWorld::new();
    let path = open(&world).expect("an empty folder").paths.lock();
    let earlier = world.disk.try_lock(&path).expect("there").expect("free");
    let refused = open(&world).expect_err("locked");
    assert!(matches!(refused, DriveRefused::Locked { .. }), "{refused}");
    drop(earlier);
    open(&world).expect("the lock is free again");
}

#[test]
fn a_cut_anywhere_in_a_first_start_leaves_a_folder_that_starts() {
    let mut cuts = 0;
    for writes in 0.. {
        let world = TestWorld::new();
        world.disk.fail_write_after(writes);
        let done = open(&world).is_ok();
        for fate in [Fate::Old, Fate::New, Fate::Garbage] {
            let after = world.after_power_cut(|_| fate);
            let opened = open(&after).unwrap_or_else(|error| panic!("cut {writes}: {error}"));
            assert!(!done || !opened.formatted, "a complete first start is kept");
            pool(&after, &opened);
        }
        cuts += 1;
        if done {
            break;
        }
    }
    assert!(cuts >= 15, "{cuts}");
}

#[test]
fn what_a_killed_first_start_left_in_the_page_cache_is_made_durable() {
    let mut kills = 0;
    for syncs in 0.. {
        let world = TestWorld::new();
        world.disk.fail_folder_sync_after(syncs);
        let done = open(&world).is_ok();
        let world = world.after_kill();
        let second = open(&world).unwrap_or_else(|error| panic!("kill {syncs}: {error}"));
        let index = second.paths.indexes().join("group-0.redb");
        world.disk.put(&index, b"made by a process that found a formed drive");
        let after = world.after_power_cut(|_| Fate::Old);
        let third = open(&after).unwrap_or_else(|error| panic!("kill {syncs}: {error}"));
        assert!(!third.formatted, "kill {syncs}");
        kills += 1;
        if done {
            break;
        }
    }
    assert!(kills >= 5, "{kills}");
}

#[test]
fn a_foreign_folder_is_refused_and_not_touched() {
    let world = TestWorld::new();
    world.disk.put(&Path::new(ROOT).join("thesis.doc"), b"years of work");
    world.disk.create_dir(Path::new(ROOT)).expect("a folder");
    let before = world.disk.names();
    let refused = open(&world).expect_err("foreign");
    assert!(words(&refused).contains("thesis.doc"), "{refused}");
    assert_eq!(world.disk.names(), before);
}

#[test]
fn what_file_systems_and_desktops_leave_is_fine() {
    let world = TestWorld::new();
    world.disk.create_dir(&Path::new(ROOT).join("lost+found")).expect("a folder");
    world.disk.put(&Path::new(ROOT).join(".DS_Store"), b"where the icons are");
    assert!(open(&world).expect("as good as empty").formatted);
}

#[test]
fn a_drive_without_its_identity_is_not_formatted_over() {
    let world = TestWorld::new();
    let opened = open(&world).expect("an empty folder");
    let pool = pool(&world, &opened);
    pool.acquire(Stream::Log, WriteClass::Normal, 1).expect("a segment");
    drop(opened);
    world.disk.remove(&id_path());
    let refused = open(&world).expect_err("it holds data");
    assert!(matches!(refused, DriveRefused::IdentityLost { .. }), "{refused}");
}

#[test]
fn damaged_newer_and_strange_identities_are_refused_with_words() {
    let world = TestWorld::new();
    let identity = open(&world).expect("an empty folder").identity;
    let refuse = |bytes: Vec<u8>| {
        world.disk.put(&id_path(), &bytes);
        open(&world).expect_err("refused")
    };
    let mut damaged = identity.encode();
    damaged[30] ^= 1;
    assert!(words(&refuse(damaged)).contains("damaged"));
    let mut newer = identity.encode();
    newer[4] = 9;
    newer.truncate(newer.len() - 8);
    assert!(words(&refuse(crate::format::seal(newer))).contains("newer program"));
    let features = Identity { incompatible: 1 << 40, ..identity.clone() };
    assert!(words(&refuse(features.encode())).contains("0x10000000000"));
    let mut roster = identity.roster.clone();
    roster.drives = vec![DriveId::from_bytes([9; 16])];
    let foreign = Identity { roster: roster.clone(), ..identity.clone() };
    assert!(matches!(refuse(foreign.encode()), DriveRefused::Foreign { .. }));
    roster.drives.push(identity.drive);
    let more = Identity { roster, ..identity.clone() };
    assert!(matches!(refuse(more.encode()), DriveRefused::DrivesMissing { drives: 2, .. }));
}

#[test]
fn a_mounted_drive_that_was_copied_into_a_folder_opens() {
    let world = TestWorld::new();
    world.disk.set_mounted(true);
    let identity = open(&world).expect("an empty file system").identity;
    assert!(identity.mount_point);
    world.disk.set_mounted(false);
    assert_eq!(open(&world).expect("a copy of it").identity, identity);
}

#[test]
fn a_lost_or_damaged_identity_is_taken_from_its_copy() {
    let paths = DrivePaths::new(ROOT);
    let identity = used(&TestWorld::new());
    let forming = Identity { state: FormState::Forming, ..identity.clone() };
    for broken in [None, Some(b"rot".to_vec()), Some(forming.encode())] {
        let world = TestWorld::new();
        assert_eq!(used(&world), identity, "the worlds are alike");
        match &broken {
            Some(bytes) => world.disk.put(&paths.id(), bytes),
            None => world.disk.remove(&paths.id()),
        }
        let opened = open(&world).expect("the copy counts");
        assert!(opened.mended.expect("it is said").contains("drive.id"), "{broken:?}");
        assert_eq!((opened.identity, opened.formatted), (identity.clone(), false));
        assert!(world.disk.names().contains(&paths.id()) == broken.is_some(), "not yet written");
        keep(&world.disk, &paths, &identity).expect("written");
        assert_eq!(world.disk.device_bytes(&paths.id()), identity.encode());
    }
}

#[test]
fn a_copy_that_was_left_behind_makes_no_drive() {
    let world = TestWorld::new();
    let before = used(&world);
    let paths = DrivePaths::new(ROOT);
    let copy = world.disk.device_bytes(&paths.id_copy());
    world.disk.move_folder(Path::new(ROOT), None);
    world.disk.put(&paths.id_copy(), &copy);
    world.disk.create_dir(Path::new(ROOT)).expect("a folder");
    let opened = open(&world).expect("nothing else is there");
    assert!(opened.formatted);
    let acquired = pool(&world, &opened).acquire(Stream::Log, WriteClass::Normal, 1);
    acquired.expect("a segment");
    assert_ne!(opened.identity.drive, before.drive);
    drop(opened);
    world.disk.remove(&paths.id());
    let refused = open(&world).expect_err("the copy is of another drive");
    assert!(matches!(refused, DriveRefused::IdentityLost { .. }), "{refused}");
}

#[test]
fn an_identity_lost_with_its_copy_is_made_anew_from_the_segments() {
    let world = TestWorld::new();
    let before = used(&world);
    let paths = DrivePaths::new(ROOT);
    world.disk.remove(&paths.id());
    world.disk.remove(&paths.id_copy());
    let refused = open(&world).expect_err("nobody asked for it");
    assert!(words(&refused).contains("`coffer store rebuild-index /drive`"), "{refused}");
    let other = Some(StoreKey::new(Zeroizing::new([7; 32])));
    assert!(matches!(open_or_rebuild(&world, other, true), Err(DriveRefused::KeyOnDrive { .. })));
    let opened = open_or_rebuild(&world, None, true).expect("the segments tell");
    assert!(opened.mended.is_some());
    let Identity { store, node, .. } = opened.identity;
    assert_eq!(
        opened.identity,
        Identity { store, node, incompatible: KNOWN_INCOMPATIBLE, ..before }
    );
    pool(&world, &opened);
}

#[test]
fn an_identity_of_another_store_is_refused_and_a_rebuild_goes_by_the_segments() {
    let paths = DrivePaths::new(ROOT);
    for has_copy in [true, false] {
        let world = TestWorld::new();
        let before = used(&world);
        let other = Identity {
            drive: DriveId::from_bytes([9; 16]),
            store_key: StoreKeyId([9; 8]),
            roster: Roster { drives: vec![DriveId::from_bytes([9; 16])], ..before.roster.clone() },
            ..before.clone()
        };
        world.disk.put(&paths.id(), &other.encode());
        if !has_copy {
            world.disk.remove(&paths.id_copy());
        }
        let refused = words(&open(&world).expect_err("of another store"));
        for part in
            ["/drive/drive.id belongs to another store", "`coffer store rebuild-index /drive`"]
        {
            assert!(refused.contains(part), "{refused}");
        }
        assert_eq!(world.disk.device_bytes(&paths.id()), other.encode(), "nothing was changed");

        let opened = open_or_rebuild(&world, None, true).expect("the segments tell");
        assert!(opened.mended.expect("it is said").contains("another store"));
        let kept = if has_copy {
            before
        } else {
            let Identity { store, node, .. } = opened.identity;
            Identity { store, node, incompatible: KNOWN_INCOMPATIBLE, ..before }
        };
        assert_eq!(opened.identity, kept);
    }
}

#[test]
fn a_missing_or_wrong_key_is_refused() {
    let world = TestWorld::new();
    let key = open(&world).expect("an empty folder").store_key;
    let with_wrong_key = || open_with(&world, Some(StoreKey::new(Zeroizing::new([7; 32]))));
    assert!(matches!(with_wrong_key(), Err(DriveRefused::KeyOnDrive { .. })));
    world.disk.remove(&DrivePaths::new(ROOT).store_key());
    assert!(matches!(with_wrong_key(), Err(DriveRefused::WrongKey)));
    assert!(matches!(open(&world), Err(DriveRefused::KeyMissing { .. })));
    open_with(&world, Some(key)).expect("given from outside");
}

#[test]
fn a_given_key_is_never_written() {
    let world = TestWorld::new();
    let key = StoreKey::new(Zeroizing::new([7; 32]));
    open_with(&world, Some(key)).expect("an empty folder");
    for name in world.disk.names() {
        let bytes = world.disk.device_bytes(&name);
        assert!(!bytes.windows(32).any(|window| window == [7; 32]), "{}", name.display());
    }
}

#[test]
fn the_identity_is_missed_when_it_goes() {
    let world = TestWorld::new();
    let opened = open(&world).expect("an empty folder");
    let why = || match opened.folder.look(&[]) {
        Ok(()) => String::new(),
        Err(LookError::Gone(why)) => why,
        Err(LookError::Unclear(error)) => format!("unclear: {error}"),
    };
    assert_eq!(why(), "");
    world.disk.set_crowded(true);
    assert!(why().starts_with("unclear"), "an error of looking is no other drive");
    world.disk.set_crowded(false);
    let other = Identity { drive: DriveId::from_bytes([9; 16]), ..opened.identity.clone() };
    world.disk.put(&id_path(), &other.encode());
    assert!(why().contains("another drive"));
    world.disk.remove(&id_path());
    assert!(why().contains("deleted"));
    keep(&world.disk, &opened.paths, &opened.identity).expect("written");
    world.disk.remove(&id_path());
    assert_eq!(why(), "", "the copy will do until the next start");

    let away = Path::new("/elsewhere");
    world.disk.move_folder(Path::new(ROOT), Some(away));
    assert!(why().contains("is gone"));
    let reached = opened.folder.open(&opened.paths.id_copy(), OpenMode::Read);
    assert_eq!(reached.expect_err("not here").kind(), io::ErrorKind::NotFound);
    world.disk.create_dir(Path::new(ROOT)).expect("a folder");
    assert!(why().contains("another directory"));
    let made = opened.folder.open(&Path::new(ROOT).join("file"), OpenMode::CreateNew);
    made.expect_err("nothing is made in another folder");
    assert!(!world.disk.names().contains(&Path::new(ROOT).join("file")));
}
