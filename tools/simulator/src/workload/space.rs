//! Checks that space is freed when nothing refers to it any more.

use std::collections::BTreeMap;
use std::time::Duration;

use coffer_storage_engine::metadata::MetadataError;
use coffer_types::BucketName;

use super::client::Client;
use super::observe::look_at_buckets;

/// How often and how long to wait for sweeps, garbage collection and the search for orphans.
const WAITS: (u64, Duration) = (400, Duration::from_millis(250));

/// Waits until everything that was dropped is swept and its space is free. Then the counters must
/// be exact.
pub(crate) async fn settle_space(client: &Client, compresses: bool) {
    client.abort_bundle_uploads().await;
    let mut found = String::new();
    for _ in 0..WAITS.0 {
        match still_held(client, compresses) {
            None => return look_at_buckets(client).await,
            Some(text) => found = text,
        }
        client.ports.runtime.sleep(WAITS.1).await;
    }
    client.session.lock().violated(format!("space does not come back: {found}"));
}

/// What still has to be swept or freed, if anything.
fn still_held(client: &Client, compresses: bool) -> Option<String> {
    let session = client.session.lock();
    let mut wanted = BTreeMap::new();
    for (name, history) in &session.buckets {
        if let Some(bucket) = history.states().next().and_then(|state| state.bucket.as_ref()) {
            bucket.extents(&mut wanted);
        }
        let name = BucketName::parse(name).expect("a valid name");
        if let Ok(sweeps) = client.engine.sweeps(&name.into())
            && !sweeps.is_empty()
        {
            return Some(format!("{sweeps:?}"));
        }
    }
    if compresses {
        return unreferenced(client).unwrap_or_else(|error| Some(error.to_string()));
    }
    // No two objects of the bundles share their bytes.
    let bundled = client.bundle_stats().map_or(0, |it| it.bytes);
    let possible = session.twins.possible_totals(&wanted);
    let is_possible =
        |live: u64| live.checked_sub(bundled).is_some_and(|it| possible.contains(&it));
    let wanted = wanted.values().sum::<u64>() + bundled;
    match client.engine.status() {
        Ok(status) if is_possible(status.live_bytes) => None,
        Ok(status) => Some(format!("{} live bytes where {wanted} are used", status.live_bytes)),
        Err(error) => Some(error.to_string()),
    }
}

/// The model does not know compressed sizes. So the drive must hold exactly the extents of the
/// index, and the index's invariants must show that objects refer to each of them.
fn unreferenced(client: &Client) -> Result<Option<String>, MetadataError> {
    let engine = &client.engine;
    let wanted: u64 = engine.inspect_extents()?.iter().map(|extent| extent.shard_len).sum();
    let live = engine.status()?.live_bytes;
    let excess = (live != wanted).then(|| format!("{live} live bytes where {wanted} are used"));
    Ok(engine.inspect_invariants()?.pop().or(excess))
}
