//! A rotation of the store key that is interrupted anywhere loses no secret.

use zeroize::Zeroizing;

use super::{config, opened};
use crate::documents::{self, PutDocument};
use crate::drive::testing::{Fate, TestWorld};
use crate::engine::{EngineConfig, StoreKeySource};
use crate::format::identity::{FORMAT_6, ROTATED_KEY};
use crate::keys::{StoreKeyError, store_key};
use crate::model::kinds::{DocumentKind, SITE_PROGRESS, USER};
use crate::start::{close, open};
use crate::store::Store;

/// Enough for more than one command of re-encrypted documents.
const SECRETS: u8 = 5;
const SECRET_LEN: usize = 8 << 10;

fn store_with_secrets(world: &TestWorld) -> Store {
    let store = opened(world);
    for number in 0..SECRETS {
        let put = PutDocument {
            kind: USER,
            name: number.to_string(),
            expected_revision: None,
            bytes: Some(Zeroizing::new(vec![number; SECRET_LEN])),
        };
        world.runtime.run(documents::access::put(&store, &[put])).expect("written");
    }
    store
}

fn assert_secrets(store: &Store) {
    for number in 0..SECRETS {
        let found = documents::access::get(store, USER, &number.to_string());
        assert_eq!(*found.expect("opens").expect("exists").bytes, [number; SECRET_LEN]);
    }
}

/// Does the steps that are left.
async fn complete_rotation(store: &Store) -> Result<(), StoreKeyError> {
    if store_key::status(store)?.rotated_at.is_none() {
        store_key::rotate(store, None).await?;
    }
    if store_key::status(store)?.previous.is_some() {
        store_key::follow(store, None).await?;
        store_key::retire(store, false).await?;
    }
    Ok(())
}

/// Fails one call to the disk after another, and then cuts the power.
fn interrupt_each(fail_after: impl Fn(&TestWorld, u32)) {
    let mut interrupted = Vec::new();
    for calls in 0..100 {
        let world = TestWorld::new();
        let store = store_with_secrets(&world);
        let first = store.key();
        fail_after(&world, calls);
        let is_complete = world.runtime.run(complete_rotation(&store)).is_ok();
        let world = world.after_power_cut(|_| Fate::Old);
        let (store, _) = world.runtime.run(open(config(), world.ports.clone())).expect("opens");
        assert_secrets(&store);
        assert!(!is_complete || store.key() != first, "the rotation was lost at call {calls}");
        world.runtime.run(complete_rotation(&store)).expect("continues");
        assert_ne!(store.key(), first);
        assert_eq!(store_key::outdated_secrets(&store).expect("counted"), 0);
        assert_secrets(&store);
        // A single failure may hit a background job instead, so one success is not the end.
        if !is_complete {
            interrupted.push(calls);
        } else if interrupted.last().is_some_and(|last| calls > last + 4) {
            return assert!(interrupted.len() >= 4, "only {interrupted:?} were interrupted");
        }
    }
    panic!("the rotation was interrupted always or never: {interrupted:?}");
}

#[test]
fn a_power_cut_at_any_write_or_flush_loses_nothing() {
    interrupt_each(|world, calls| world.disk.fail_write_after(calls));
    interrupt_each(|world, calls| world.disk.fail_flush_after(calls));
    interrupt_each(|world, calls| world.disk.fail_folder_sync_after(calls));
}

#[test]
fn the_previous_key_opens_the_store_only_during_the_overlap() {
    let world = TestWorld::new();
    let store = store_with_secrets(&world);
    assert_eq!(store.marks(), FORMAT_6);
    let store_key = StoreKeySource::Given(Zeroizing::new(*store.key().as_bytes()));
    let with_previous = EngineConfig { store_key, ..config() };
    let reopen = |store: &Store| {
        world.runtime.run(close(store)).expect("closes");
        world.runtime.run(open(with_previous.clone(), world.ports.clone()))
    };
    world.runtime.run(store_key::rotate(&store, None)).expect("rotated");
    let (store, _) = reopen(&store).expect("opens");
    assert_eq!(store.marks(), FORMAT_6 | ROTATED_KEY);
    assert_secrets(&store);
    let early = world.runtime.run(store_key::retire(&store, true));
    assert!(matches!(early, Err(StoreKeyError::NotInstalled(_))), "{early:?}");
    world.runtime.run(store_key::follow(&store, Some(store.key().id()))).expect("confirmed");
    world.runtime.run(store_key::retire(&store, false)).expect("retired");
    let current = store.key().id().to_string();
    let error = reopen(&store).map(drop).expect_err("retired");
    assert!(error.to_string().contains(&current), "{error}");
}

#[test]
fn a_document_of_a_kind_that_was_not_sealed_is_sealed_without_a_rotation() {
    let world = TestWorld::new();
    let store = store_with_secrets(&world);
    let earlier = DocumentKind::unlisted(SITE_PROGRESS.name(), false);
    let put = PutDocument::new(earlier, "digest".to_owned(), Some(vec![7; 32]));
    world.runtime.run(documents::access::put(&store, &[put])).expect("written");
    assert_eq!(store_key::outdated_secrets(&store).expect("counted"), 1);
    world.runtime.run(store_key::reseal_secrets(&store)).expect("sealed");
    assert_eq!(store_key::outdated_secrets(&store).expect("counted"), 0);
    let found = documents::access::get(&store, SITE_PROGRESS, "digest");
    assert_eq!(*found.expect("opens").expect("exists").bytes, [7; 32]);
}
