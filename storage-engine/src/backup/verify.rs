//! Reads every byte of every backup in a target.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use futures::future::BoxFuture;

use super::repository::{DAMAGED, File, files_of, if_whole, path};
use super::{BackupError, Progress, Repository, Stage};

/// What a verification has found.
#[derive(Debug, Default)]
pub struct Verified {
    /// The numbers of the backups from which everything can be restored.
    pub whole: BTreeSet<u64>,
    /// The numbers of the others.
    pub damaged: BTreeSet<u64>,
    /// What is wrong with them, a sentence each.
    pub problems: Vec<String>,
    /// Bytes that were read.
    pub bytes: u64,
    /// The numbers of the backups that refer to data in tiers, which was not read.
    pub needing_tiers: BTreeSet<u64>,
    /// Those of them that were made while a tier was unavailable.
    pub unconfirmed: BTreeSet<u64>,
}

impl Repository {
    /// Compares each file with its name, once however many backups have it. Damaged files are noted
    /// in the target, so that the next backup does not count on them.
    pub fn verify<'a>(
        &'a self,
        progress: &'a Progress,
    ) -> BoxFuture<'a, Result<Verified, BackupError>> {
        Box::pin(async move {
            let mut verified = Verified::default();
            let mut files = BTreeMap::<File, BTreeSet<u64>>::new();
            for listed in self.listed().await? {
                let number = listed.number;
                verified.whole.insert(number);
                let Some(manifest) = if_whole(self.manifest(listed).await)? else {
                    verified.note([number], format!("{} is damaged", listed.path()));
                    continue;
                };
                if manifest.summary.lost() > 0 {
                    let why =
                        format!("backup {number} lacks objects that the store could not read");
                    verified.note([number], why);
                }
                let is_unconfirmed = manifest.summary.unreached() > 0;
                if is_unconfirmed || manifest.summary.tiered.left_out() > 0 {
                    verified.needing_tiers.insert(number);
                }
                verified.unconfirmed.extend(is_unconfirmed.then_some(number));
                for file in manifest.chunks().flat_map(files_of) {
                    files.entry(file).or_default().insert(number);
                }
            }
            if verified.whole.is_empty() && verified.damaged.is_empty() {
                return Err(BackupError::NoBackup);
            }
            progress
                .begin(Stage::Bytes, files.keys().fold(0, |sum, it| sum.saturating_add(it.1.len)));
            for (file, backups) in files {
                if if_whole(self.read(file).await)?.is_some() {
                    verified.bytes += file.1.len;
                    progress.advance(file.1.len);
                } else {
                    self.report(file, backups, &mut verified).await?;
                }
            }
            Ok(verified)
        })
    }

    /// Reports a file that these backups need, unless a server has pruned them meanwhile.
    async fn report(
        &self,
        file: File,
        mut backups: BTreeSet<u64>,
        verified: &mut Verified,
    ) -> Result<(), BackupError> {
        let left: BTreeSet<_> = self.listed().await?.iter().map(|listed| listed.number).collect();
        if left.is_empty() {
            return Err(BackupError::NoBackup);
        }
        verified.whole.retain(|number| left.contains(number));
        backups.retain(|number| left.contains(number));
        if !backups.is_empty() {
            let advice = match self.target.put(&path((DAMAGED, file.1)), Bytes::new()).await {
                Ok(()) => "",
                Err(_) => ", and that cannot be noted in the target: move the file out of it first",
            };
            verified.note(backups, format!("{} is missing or damaged{advice}", path(file)));
        }
        Ok(())
    }
}

impl Verified {
    fn note(&mut self, backups: impl IntoIterator<Item = u64>, problem: String) {
        for number in backups {
            self.whole.remove(&number);
            self.damaged.insert(number);
        }
        self.problems.push(problem);
    }
}
