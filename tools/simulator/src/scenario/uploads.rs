//! Uploads that span changes of drives: what a store acknowledges must have the redundancy that its
//! status shows at that moment, not the one it had when the upload began.

use std::cell::Cell;
use std::path::PathBuf;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use coffer_storage_engine::multipart::{
    BeginUpload, CompleteUpload, ListedPart, PutPart, UploadRef,
};
use coffer_storage_engine::object::body::{Body, BodyError, ExpectedDigests};
use coffer_storage_engine::object::{WriteCondition, WriteOptions};
use coffer_storage_engine::ports::Runtime;
use coffer_types::{PartNumber, UploadId};
use futures::FutureExt;
use futures::channel::oneshot;
use futures::future::{BoxFuture, Shared, try_join, try_join_all};

use super::ledger::{Blob, OpenUpload};
use super::process::{Claim, Outcome, Process, bucket_of, object_key};
use super::rig::Rig;
use super::{Checked, drives};
use crate::workload::body;

/// How long uploads are held back for the store to become healthy. A drive that is being drained
/// cannot leave while an upload writes to it, so this may pass.
const SETTLE_TIME: Duration = Duration::from_secs(15);

/// Completes when the drives have changed.
type Gate = Shared<oneshot::Receiver<()>>;

/// A body that stalls after its first piece.
struct StallingBody {
    first: Option<Bytes>,
    stall: Option<BoxFuture<'static, ()>>,
    rest: Option<Bytes>,
}

impl StallingBody {
    fn new(bytes: Vec<u8>, store: &Process, gate: &Gate) -> Self {
        let mut first = Bytes::from(bytes);
        let rest = first.split_off(store.site.draw(|rng| rng.index(first.len() + 1)));
        let (gate, delay) = (gate.clone(), store.site.delay(14));
        let runtime: Arc<dyn Runtime> = Arc::clone(&store.runtime);
        let stall = gate.then(move |_| runtime.sleep(delay)).boxed();
        let piece = |bytes: Bytes| (!bytes.is_empty()).then_some(bytes);
        Self { first: piece(first), stall: Some(stall), rest: piece(rest) }
    }
}

impl Body for StallingBody {
    fn poll_piece(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Bytes, BodyError>>> {
        if let Some(first) = self.first.take() {
            return Poll::Ready(Some(Ok(first)));
        }
        if let Some(stall) = &mut self.stall {
            ready!(stall.poll_unpin(cx));
            self.stall = None;
        }
        Poll::Ready(self.rest.take().map(Ok))
    }

    fn expected(self: Pin<&mut Self>) -> Result<ExpectedDigests, BodyError> {
        Ok(ExpectedDigests::default())
    }
}

pub(super) fn span_changes(rig: &mut Rig) -> Checked {
    let site = Rc::clone(&rig.site);
    drives::create(rig, site.pick(&[1, 2, 2, 2, 3, 3, 4, 4, 5, 6]))?;
    for _ in 0..site.between(1, 3) {
        let away = Cell::new(None);
        let claim = rig.attempt(async |store| store.upload_across_changes(&away).await)?;
        rig.test_claim(claim.flatten())?;
        if let Some(root) = away.take() {
            site.bring_back(&root);
        }
        rig.step(async |store| {
            store.until_safe().await?;
            let is_settled = async || Ok(store.status()?.drives.iter().all(|it| !it.is_leaving));
            store.eventually("a drain does not end", is_settled).await
        })?;
    }
    rig.finish()
}

fn upload_ref(key: &str, upload: UploadId) -> UploadRef {
    UploadRef { bucket: bucket_of(key), key: object_key(key), upload, customer_key: None }
}

impl Process {
    /// Returns what the status claimed just before the uploads ended, or else just after. `away`
    /// holds the drive that has failed, for as long as it is meant to return.
    async fn upload_across_changes(&self, away: &Cell<Option<PathBuf>>) -> Checked<Option<Claim>> {
        let site = &self.site;
        if site.chance(1, 2) {
            self.fail_a_drive(away).await?;
        }
        let (open, gate) = oneshot::channel();
        let gate = gate.shared();
        let uploads = (0..site.between(1, 4)).map(|_| self.stalling_upload(&gate));
        let changes = async {
            self.sleep(site.delay(17)).await;
            for _ in 0..site.between(1, 3) {
                self.change_drives(away).await?;
                if site.chance(5, 6) {
                    self.wait(SETTLE_TIME, async || Ok(self.is_safe(&self.status()?))).await?;
                }
                self.sleep(site.delay(21)).await;
            }
            site.note("the uploads continue");
            drop(open);
            self.claim()
        };
        let (_, before) = try_join(try_join_all(uploads), changes).await?;
        Ok(before.or(self.claim()?))
    }

    /// Fails one drive of a healthy store that has several.
    async fn fail_a_drive(&self, away: &Cell<Option<PathBuf>>) -> Checked {
        let status = self.status()?;
        if self.is_safe(&status)
            && status.safety.parity > 0
            && status.drives.iter().all(|drive| !drive.is_leaving)
        {
            let root = PathBuf::from(self.site.pick(&status.drives).path);
            self.site.fail(&root);
            away.set(Some(root.clone()));
            self.until_out_of_service(&root).await?;
        }
        Ok(())
    }

    async fn change_drives(&self, away: &Cell<Option<PathBuf>>) -> Checked {
        let (site, status) = (&self.site, self.status()?);
        if let Some(root) = away.take() {
            if site.chance(2, 3) {
                site.count("upload over return");
                site.bring_back(&root);
                return self.until_back(&root).await;
            }
            site.count("upload over swap");
            site.lose(&root);
            site.named.borrow_mut().retain(|named| *named != root);
            return self.add_drive(&site.new_roomy_drive()).await;
        }
        match site.between(0, 3) {
            0 => {
                site.count("upload over failure");
                self.fail_a_drive(away).await
            }
            1 if self.is_safe(&status) && status.drives.len() > 2 => {
                site.count("upload over drain");
                let root = PathBuf::from(site.pick(&status.drives).path);
                site.note(format!("drain {}", root.display()));
                // It is rejected while another drive is being drained.
                drop(self.engine.drain_drive(&root).await);
                Ok(())
            }
            _ => {
                site.count("upload over add");
                self.add_drive(&site.new_roomy_drive()).await
            }
        }
    }

    async fn stalling_upload(&self, gate: &Gate) -> Checked {
        let site = &self.site;
        let key = format!("stalled/{}", site.between(0, 1 << 40));
        // The layout is chosen only after the first blocks have arrived.
        let long = site.between(site.limits.segment_len, 4 * site.limits.segment_len);
        let blob = if site.chance(1, 4) { site.any_blob() } else { site.blob(long) };
        if site.chance(1, 2) {
            return self.multipart(&key, blob, gate).await;
        }
        let body = pin!(StallingBody::new(blob.bytes(), self, gate));
        self.put_body(&key, blob, body).await.map(drop)
    }

    /// Uploads an object in parts. The drives change during one part, or before the completion.
    async fn multipart(&self, key: &str, blob: Blob, gate: &Gate) -> Checked {
        let begin = BeginUpload {
            bucket: bucket_of(key),
            key: object_key(key),
            headers: blob.headers(),
            user_metadata: Vec::new(),
            class: 0,
            checksum: None,
            options: WriteOptions::default(),
        };
        let begun = self.engine.begin_upload(begin).await;
        self.outcome(key, &begun)?;
        let Ok(id) = begun else { return Ok(()) };
        let (bytes, count) = (blob.bytes(), 1 + self.site.draw(|rng| rng.index(3)));
        let stalling = self.site.between(1, count as u64 + 1);
        let mut parts = Vec::new();
        for (number, bytes) in (1_u16..).zip(bytes.chunks(bytes.len().div_ceil(count))) {
            let mut body: Pin<Box<dyn Body>> = if u64::from(number) == stalling {
                Box::pin(StallingBody::new(bytes.to_vec(), self, gate))
            } else {
                Box::pin(body::plain(bytes.to_vec(), Arc::clone(&self.runtime)))
            };
            let number = PartNumber::new(number).expect("a part number");
            let put = PutPart { upload: upload_ref(key, id), number, length: None };
            let done = self.engine.put_part(put, body.as_mut()).await;
            self.outcome(key, &done)?;
            let Ok(done) = done else { return Ok(()) };
            parts.push(ListedPart { number, etag: done.etag, checksums: Vec::new() });
        }
        if self.site.world.watch().is_over() {
            return Ok(());
        }
        let upload = OpenUpload { id, blob, parts };
        self.site.ledger.borrow_mut().uploads.insert(key.to_owned(), upload.clone());
        let _ = gate.clone().await;
        // The others stay open: acknowledged parts have to survive as well.
        if self.site.chance(2, 3) {
            self.complete(key, upload).await?;
        }
        Ok(())
    }

    async fn complete(&self, key: &str, upload: OpenUpload) -> Checked {
        let complete = CompleteUpload {
            upload: upload_ref(key, upload.id),
            parts: upload.parts,
            size: None,
            checksum: None,
            checksum_kind: None,
            small_parts: false,
            condition: WriteCondition::default(),
        };
        let request = self.engine.complete_upload(complete);
        if self.write(key, Some(upload.blob), request).await? == Outcome::Acknowledged
            && !self.site.world.watch().is_over()
        {
            self.site.ledger.borrow_mut().uploads.remove(key);
        }
        Ok(())
    }

    /// Completes the open uploads if the store accepts writes, so that their parts can be read.
    pub(super) async fn complete_open_uploads(&self) -> Checked {
        let uploads = self.site.ledger.borrow().uploads.clone();
        for (key, upload) in uploads {
            self.complete(&key, upload).await?;
        }
        Ok(())
    }
}
