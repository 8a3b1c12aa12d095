//! Keeps a move from finishing while something that a rehearsal may have created is in force.
//!
//! Nothing tells that from what was created on purpose, so the import deletes none of it: the
//! administrator deletes it, or names it as kept. The time of the first import from a server is the
//! document `began:DIGEST` of the kind `import-state`, as JSON. The digest is of the deployment's ID.

use std::collections::BTreeSet;

use coffer_access::action;
use coffer_storage_engine::bucket::BucketInfo;
use coffer_storage_engine::import::STAGING_KEY;
use coffer_storage_engine::multipart::ListUploads;
use coffer_storage_engine::object::list::ListEntry;
use coffer_types::{BucketName, Timestamp};

use crate::import::context::Run;
use crate::import::earlier::Earlier;
use crate::import::error::Result;
use crate::import::report::Severity;
use crate::source::Address;

const LEFT_OVER: &str = "these were created or changed here after the first import, and the source \
    does not have them: delete them, or name them with --keep";

/// When the move from this server began. Its first import records that.
pub(super) async fn began(run: &Run, deployment: &str, earlier: &Earlier) -> Result<Timestamp> {
    let store = &run.services.store;
    let name = format!("began:{}", blake3::hash(deployment.as_bytes()));
    let stored = store.import_states(&run.allowed)?.into_iter().find(|it| it.name == name);
    if let Some(time) = stored.and_then(|it| serde_json::from_slice(&it.bytes).ok()) {
        return Ok(time);
    }
    // The move may have begun with `import s3`, or with a release that recorded no time.
    let created = earlier.imported.iter().filter(|it| it.state.created_by.is_some());
    let time = created.map(|it| it.local.created).fold(run.started, Timestamp::min);
    if !run.request.dry_run {
        let json = serde_json::to_vec(&time).expect("a time always becomes JSON");
        store.set_import_state(&run.allowed, &name, json).await?;
    }
    Ok(time)
}

/// Reports each of them that the request does not keep.
pub(super) async fn report(run: &Run, since: Timestamp, names: &[BucketName]) -> Result<()> {
    let (store, account) = (&run.services.store, run.caller.account());
    let mut entries = run.services.iam.created_since(&run.allowed, account, since)?;
    let moved: Vec<_> = names.iter().map(|name| run.local_name(name)).collect();
    for bucket in store.buckets_of(&run.allowed, account)? {
        if moved.contains(&bucket.name) {
            entries.extend(open_uploads(run, &bucket, since).await?);
        } else if bucket.created >= since
            && store.import_state(&run.allowed, &bucket.name)?.is_none()
        {
            entries.insert(format!("bucket/{}", bucket.name));
        }
    }
    for share in store.shares(&run.allowed)? {
        if share.created_at >= since
            && !share.has_expired(run.caller.time())
            && moved.contains(&share.bucket)
        {
            entries.insert(format!("share/{}", share.id()));
        }
    }
    for key in entries.iter().filter(|entry| !run.keeps(entry)) {
        run.report.find(Severity::Warning, "", Some(Address { key, version: None }), LEFT_OVER);
    }
    Ok(())
}

/// The uploads that were begun since then. Completing one would overwrite an imported object.
async fn open_uploads(
    run: &Run,
    bucket: &BucketInfo,
    since: Timestamp,
) -> Result<BTreeSet<String>> {
    let (mut entries, mut after) = (BTreeSet::new(), None);
    loop {
        let (prefix, delimiter) = (String::new(), String::new());
        let list = ListUploads { bucket: bucket.into(), prefix, delimiter, after, limit: 1_000 };
        let list = run.caller.authorize(action::ListBucketMultipartUploads, list)?;
        let page = run.services.store.list_uploads(list).await?;
        for entry in page.entries {
            if let ListEntry::Item(upload) = entry
                && upload.initiated >= since
                && upload.key.as_str() != STAGING_KEY
            {
                entries.insert(format!("upload/{}/{}", bucket.name, upload.key.as_str()));
            }
        }
        after = page.next;
        if after.is_none() {
            return Ok(entries);
        }
    }
}
