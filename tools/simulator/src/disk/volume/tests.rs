//! Space accounting on volumes.

use std::io::{self, ErrorKind, IoSlice};
use std::path::Path;
use std::sync::Arc;

use coffer_storage_engine::ports::{File, OpenMode, Overwrite};

use super::{PAGE, VolumeOptions};
use crate::disk::DiskFaults;
use crate::world::{Restart, SimWorld};

const ROOT: &str = "/volume";
const FILE: &str = "/volume/file";

/// A volume of 10 pages, and an empty file on it.
fn volume(overwrite: Overwrite, fails_at_flush: bool) -> (SimWorld, Arc<dyn File>) {
    let world = SimWorld::new(0, DiskFaults::default());
    let options = VolumeOptions { capacity: 10 * PAGE as u64, overwrite, fails_at_flush };
    world.disk().make_volume(Path::new(ROOT), options);
    let fs = world.ports().file_system;
    let file = fs.open(Path::new(FILE), OpenMode::CreateNew).unwrap();
    fs.sync_dir(Path::new(ROOT)).unwrap();
    (world, file)
}

fn write(file: &dyn File, pages: usize) -> Result<(), ErrorKind> {
    let written = file.write_all_at(&mut [IoSlice::new(&vec![1; pages * PAGE])], 0);
    written.map_err(|error: io::Error| error.kind())
}

fn free_pages(world: &SimWorld) -> u64 {
    world.ports().file_system.space(Path::new(ROOT)).unwrap().available / PAGE as u64
}

#[test]
fn a_write_stops_where_the_volume_is_full_and_overwrites_go_on() {
    let (world, file) = volume(Overwrite::InPlace, false);
    assert_eq!(write(&*file, 12), Err(ErrorKind::StorageFull));
    assert_eq!((file.len().unwrap(), free_pages(&world)), (10 * PAGE as u64, 0));
    file.sync_data().unwrap();
    assert_eq!(write(&*file, 10), Ok(()));
    file.set_len(3 * PAGE as u64).unwrap();
    assert_eq!(free_pages(&world), 7);
    world.ports().file_system.remove_file(Path::new(FILE)).unwrap();
    assert_eq!(free_pages(&world), 7, "the file is still open");
    drop(file);
    assert_eq!(free_pages(&world), 10);
}

#[test]
fn a_snapshot_keeps_pages_that_are_overwritten_or_deleted() {
    let (world, file) = volume(Overwrite::UnlessShared, false);
    write(&*file, 6).unwrap();
    world.disk().take_snapshot(Path::new(ROOT));
    assert_eq!(free_pages(&world), 4);
    write(&*file, 3).unwrap();
    file.sync_data().unwrap();
    assert_eq!(write(&*file, 3), Ok(()), "these pages are no longer shared");
    assert_eq!(free_pages(&world), 1);
    assert_eq!(file.fill_holes().unwrap_err().kind(), ErrorKind::StorageFull);
    assert_eq!(free_pages(&world), 0);
    assert_eq!(write(&*file, 6), Err(ErrorKind::StorageFull));
    file.set_len(0).unwrap();
    file.sync_data().unwrap();
    world.restart(Restart::PowerCut);
    assert_eq!(free_pages(&world), 4);
    world.disk().delete_snapshots(Path::new(ROOT));
    assert_eq!(free_pages(&world), 10);
}

#[test]
fn copy_on_write_needs_space_until_the_flush_except_in_preallocated_pages() {
    let (world, file) = volume(Overwrite::CopyOnWrite, false);
    file.allocate(0..8 * PAGE as u64).unwrap();
    file.sync_data().unwrap();
    assert_eq!(write(&*file, 8), Ok(()));
    file.sync_data().unwrap();
    assert_eq!(write(&*file, 3), Err(ErrorKind::StorageFull));
    assert_eq!(free_pages(&world), 0);
    file.sync_data().unwrap();
    assert_eq!(free_pages(&world), 2);
}

#[test]
fn a_late_shortage_fails_the_flush() {
    let (world, file) = volume(Overwrite::CopyOnWrite, true);
    write(&*file, 4).unwrap();
    file.sync_data().unwrap();
    world.disk().fill_volume(Path::new(ROOT), PAGE as u64);
    assert_eq!(write(&*file, 4), Ok(()));
    assert_eq!(file.sync_data().unwrap_err().kind(), ErrorKind::StorageFull);
    world.disk().unfill_volume(Path::new(ROOT));
    assert_eq!(free_pages(&world), 6);
}
