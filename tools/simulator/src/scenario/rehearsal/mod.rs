//! Rehearsals under power cuts: after each, the store must be exactly as it was before.

mod client;

use std::collections::BTreeMap;
use std::rc::Rc;

use coffer_storage_engine::bucket::{BucketInfo, BucketRef, ListBuckets};
use coffer_storage_engine::configuration::BucketConfiguration;
use coffer_storage_engine::documents::{PutDocument, kinds};
use coffer_storage_engine::engine::WriteFence;
use coffer_storage_engine::multipart::{ListUploads, UploadSummary};
use coffer_storage_engine::object::get::GetObject;
use coffer_storage_engine::object::list::ListEntry;
use coffer_storage_engine::object::{ReadCondition, ReadOptions, VersionInfo};
use coffer_types::BucketName;
use futures::StreamExt;
use futures::future::try_join;

use self::client::{Client, Phase};
use super::process::Process;
use super::rig::Rig;
use super::site::Site;
use super::{Checked, done, wrong};
use crate::workload::OWNER;

/// The reason of every fence.
const REASON: &str = "not at a standby";

/// All that clients can see of a bucket. Its counters follow from that, by the invariants.
#[derive(Debug, PartialEq)]
struct Bucket {
    info: BucketInfo,
    configuration: BucketConfiguration,
    uploads: Vec<UploadSummary>,
    versions: Vec<VersionInfo>,
    bytes: Vec<Vec<u8>>,
}

type Picture = BTreeMap<BucketName, Bucket>;

pub(super) fn discards(rig: &mut Rig) -> Checked {
    let site = Rc::clone(&rig.site);
    site.drives_are_sound.set(true);
    let is_filled = site.chance(1, 6);
    let drives = if is_filled {
        vec![site.new_drive(Site::plain(3 * site.capacity))]
    } else {
        (0..site.pick(&[1, 3])).map(|_| site.new_roomy_drive()).collect()
    };
    rig.create(drives)?;
    rig.uninterrupted(async |store| Client::new(store, Phase::Primary).create_buckets().await)?;
    for is_last in [false, true] {
        send_requests(rig, Phase::Primary)?;
        rehearse(rig, is_filled && is_last)?;
    }
    rig.finish()
}

fn send_requests(rig: &mut Rig, phase: Phase) -> Checked {
    for _ in 0..3 {
        rig.attempt(async |store| Client::new(store, phase).act(25).await)?;
        if rig.site.chance(1, 4) {
            rig.stop();
        }
    }
    Ok(())
}

fn rehearse(rig: &mut Rig, is_filled: bool) -> Checked {
    let site = Rc::clone(&rig.site);
    let kinds = || vec![kinds::USER.name().to_owned()];
    let fence = || Some(WriteFence { reason: REASON.to_owned(), kinds: kinds() }.encode());
    rig.step(async |store| store.set_fence(fence()).await)?;
    let before = rig.step(async |store| store.picture().await)?;
    let ledger = site.ledger.borrow().clone();
    site.note("begin");
    rig.step(async |store| {
        done(store.engine.unfenced().begin_rehearsal().await)?;
        Client::new(store, Phase::Primary).expect_primary_rejected().await?;
        store.set_fence(Some(WriteFence::for_rehearsal(REASON.to_owned(), kinds()))).await?;
        Client::new(store, Phase::Rehearsal).check_fence().await
    })?;
    send_requests(rig, Phase::Rehearsal)?;
    rig.step(async |store| store.check_changes(&before).await)?;
    if is_filled {
        rig.step(async |store| store.fill_completely().await)?;
        site.count("discarded on a full drive");
    } else if site.chance(1, 3) {
        rig.check_offline()?;
    }
    site.note("discard");
    rig.step(async |store| {
        let discard = async {
            store.sleep(site.delay(14)).await;
            store.set_fence(fence()).await?;
            store.check_invariants()?;
            done(store.engine.unfenced().discard_rehearsal().await)
        };
        try_join(Client::new(store, Phase::Ending).act(8), discard).await
    })?;
    site.ledger.replace(ledger);
    if site.chance(1, 2) {
        rig.stop();
    }
    rig.step(async |store| store.check_undone(&before).await)?;
    rig.step(async |store| store.set_fence(None).await)
}

impl Process {
    async fn set_fence(&self, bytes: Option<Vec<u8>>) -> Checked {
        let (kind, name) = (WriteFence::KIND, WriteFence::NAME.to_owned());
        let put = PutDocument { kind, name, expected_revision: None, bytes: bytes.map(Into::into) };
        done(self.engine.unfenced().urgent().put_document(put).await).map(drop)
    }

    fn check_invariants(&self) -> Checked {
        // A bucket may be between the steps of its creation or removal.
        let problems = done(self.engine.inspect_invariants())?;
        problems.iter().find(|it| !it.ends_with("has no name")).map_or(Ok(()), wrong)
    }

    async fn picture(&self) -> Checked<Picture> {
        let list = ListBuckets { owner: OWNER, prefix: String::new(), after: None, limit: 100 };
        let mut picture = Picture::new();
        for info in done(self.engine.list_buckets(&list))?.buckets {
            let bucket = BucketRef::from(&info);
            let configuration = done(self.engine.configuration(&bucket))?;
            let versions = done(client::versions(self, &bucket).await)?;
            let mut bytes = Vec::new();
            for version in versions.iter().filter(|it| !it.is_delete_marker) {
                bytes.push(self.read_version(&bucket, version).await?);
            }
            let (prefix, delimiter) = (String::new(), String::new());
            let list = ListUploads { bucket, prefix, delimiter, after: None, limit: 1_000 };
            let uploads = items(done(self.engine.list_uploads(list).await)?.entries);
            picture.insert(
                info.name.clone(),
                Bucket { info, configuration, uploads, versions, bytes },
            );
        }
        Ok(picture)
    }

    async fn read_version(&self, bucket: &BucketRef, version: &VersionInfo) -> Checked<Vec<u8>> {
        let get = GetObject {
            bucket: bucket.clone(),
            key: version.key.clone(),
            version: Some(version.version),
            range: None,
            part: None,
            condition: ReadCondition::default(),
            options: ReadOptions::default(),
        };
        let (mut read, mut bytes) = (done(self.engine.get_object(get).await)?, Vec::new());
        while let Some(piece) = read.body.next().await {
            bytes.extend_from_slice(&done(piece)?);
        }
        Ok(bytes)
    }

    /// Compares the counters of the rehearsal with the difference between the pictures.
    async fn check_changes(&self, before: &Picture) -> Checked {
        self.check_invariants()?;
        let all = done(self.engine.rehearsal_changes())?;
        for (name, now) in self.picture().await? {
            let told = all.iter().find(|it| it.name == name);
            let Some(old) = before.get(&name) else {
                self.site.count("new bucket undone");
                if told.is_some_and(|it| it.is_new) {
                    continue;
                }
                return wrong(format!("{name} is new, but its changes are {told:?}"));
            };
            let find =
                |it: &VersionInfo| now.versions.iter().find(|now| now.position == it.position);
            let kept: Vec<_> = old.versions.iter().filter_map(|it| Some((it, find(it)?))).collect();
            let changed = kept.iter().filter(|(old, now)| old.attributes != now.attributes).count();
            let found = [now.versions.len() - kept.len(), old.versions.len() - kept.len(), changed];
            let found = found.map(|count| count as u64);
            let counted = told.map_or([0; 3], |it| [it.written, it.removed, it.changed]);
            // An attribute may have got the value that it had.
            if counted[..2] != found[..2] || counted[2] < found[2] {
                return wrong(format!("{name} has the changes {found:?}, and counts {counted:?}"));
            }
            let events = ["write undone", "removal undone", "attributes undone"];
            for (event, _) in events.into_iter().zip(found).filter(|(_, count)| *count > 0) {
                self.site.count(event);
            }
        }
        Ok(())
    }

    async fn check_undone(&self, before: &Picture) -> Checked {
        if done(self.engine.is_rehearsing())? || !done(self.engine.rehearsal_changes())?.is_empty()
        {
            return wrong("the rehearsal is not over");
        }
        let after = self.picture().await?;
        if let Some(name) =
            before.keys().chain(after.keys()).find(|it| before.get(it) != after.get(it))
        {
            let [before, after] =
                [before, &after].map(|it| it.get(name).map(|it| (&it.uploads, &it.versions)));
            return wrong(format!("{name} differs after the rehearsal: {before:?}, {after:?}"));
        }
        self.check_invariants()
    }
}

fn items<T>(entries: Vec<ListEntry<T>>) -> Vec<T> {
    let item = |entry| match entry {
        ListEntry::Item(item) => Some(item),
        ListEntry::CommonPrefix(_) => None,
    };
    entries.into_iter().filter_map(item).collect()
}
