//! What earlier imports have left: the buckets that they filled, and the moves that they finished.
//!
//! A finished move is the document `finished:JOB` of the kind `import-state`, as JSON. Storing it is
//! the commit point of `--finish`.

use coffer_storage_engine::bucket::BucketInfo;
use coffer_types::{BucketId, BucketName, Timestamp};
use serde::{Deserialize, Serialize};

use super::context::Run;
use super::error::{ImportError, Result};
use super::settings::State;

const FINISHED: &str = "finished:";

/// A bucket that was imported from the source of this run, and from no other.
pub(super) struct Imported {
    /// Its name at the source.
    pub(super) name: BucketName,
    pub(super) local: BucketInfo,
    pub(super) state: State,
}

/// A move that has ended.
#[derive(Serialize, Deserialize)]
struct Finished {
    job: u64,
    time: Timestamp,
    url: String,
    /// The id of the MinIO server, which has it under every address.
    deployment: String,
    /// The buckets at the source.
    names: Vec<BucketName>,
    /// The same buckets here.
    ids: Vec<BucketId>,
}

impl Finished {
    fn error(&self) -> ImportError {
        let seconds = i64::try_from(self.time.as_secs()).unwrap_or_default();
        ImportError::Finished(jiff::Timestamp::from_second(seconds).unwrap_or_default())
    }
}

#[derive(Default)]
pub(super) struct Earlier {
    pub(super) imported: Vec<Imported>,
    finished: Vec<Finished>,
}

impl Earlier {
    pub(super) fn read(run: &Run) -> Result<Self> {
        let (store, mut earlier) = (&run.services.store, Self::default());
        if run.request.fetch.is_some() {
            return Ok(earlier);
        }
        for document in store.import_states(&run.allowed)? {
            if document.name.starts_with(FINISHED) {
                earlier.finished.extend(serde_json::from_slice(&document.bytes).ok());
            } else if let Ok(state) = serde_json::from_slice::<State>(&document.bytes)
                && let Some(local) =
                    BucketName::parse(&document.name).ok().and_then(|it| store.bucket(&it).ok())
                && local.owner == run.caller.account()
                && let Some(name) = state.source_of(&local, run)
            {
                earlier.imported.push(Imported { name, local, state });
            }
        }
        Ok(earlier)
    }

    /// Whether this very job has finished its move, before an interruption.
    pub(super) fn is_finished_by(&self, run: &Run) -> bool {
        self.finished.iter().any(|it| it.job == run.job)
    }

    /// Fails if the move from this source has ended, unless the run takes only buckets that it left out.
    pub(super) fn check_source(&self, run: &Run, deployment: Option<&str>) -> Result<()> {
        let (named, is_whole) = (&run.request.buckets, run.request.options.minio);
        let ended = self.finished.iter().find(|it| {
            deployment.map_or(it.url == run.source_url, |id| id == it.deployment)
                && (is_whole
                    || named.is_empty()
                    || named.iter().any(|name| it.names.contains(name)))
        });
        ended.map_or(Ok(()), |it| Err(it.error()))
    }

    /// Fails if a run for a whole MinIO server contradicts earlier ones. It would change the users for
    /// all buckets, and may end the move.
    pub(super) fn check_server(&self, run: &Run) -> Result<()> {
        let named = &run.request.buckets;
        for Imported { name, local, state } in &self.imported {
            if state.is_same_deployment(run) == Some(false) {
                return Err(ImportError::OtherDeployment(local.name.clone()));
            }
            if run.request.options.finish && !named.is_empty() && !named.contains(name) {
                return Err(ImportError::LeftBehind(name.clone()));
            }
            self.check(run, name)?;
        }
        Ok(())
    }

    /// Fails if a bucket must not go where the request sends it.
    pub(super) fn check(&self, run: &Run, name: &BucketName) -> Result<()> {
        if let Ok(local) = run.services.store.bucket(&run.local_name(name)) {
            self.check_unfinished(&local)?;
        }
        let is_chosen = run.request.options.rename.iter().any(|it| it.from == *name);
        let mut copies =
            self.imported.iter().filter(|it| it.name == *name).map(|it| &it.local.name);
        match copies.clone().next() {
            Some(to) if !is_chosen && !copies.any(|it| it == name) => {
                Err(ImportError::OtherName { from: name.clone(), to: to.clone() })
            }
            _ => Ok(()),
        }
    }

    /// The source may have another address by now, so the buckets here are protected too.
    pub(super) fn check_unfinished(&self, local: &BucketInfo) -> Result<()> {
        let ended = self.finished.iter().find(|it| it.ids.contains(&local.id));
        ended.map_or(Ok(()), |it| Err(it.error()))
    }
}

/// Ends the move of these buckets.
pub(super) async fn finish(run: &Run, deployment: &str, names: &[BucketName]) -> Result<()> {
    let store = &run.services.store;
    let names = [names, &run.request.options.keep_buckets[..]].concat();
    let here = names.iter().flat_map(|name| store.bucket(&run.local_name(name)));
    let finished = Finished {
        job: run.job,
        time: run.creator.time(),
        url: run.source_url.clone(),
        deployment: deployment.to_owned(),
        ids: here.map(|it| it.id).collect(),
        names,
    };
    let json = serde_json::to_vec(&finished).expect("plain fields always become JSON");
    Ok(store.set_import_state(&run.allowed, &format!("{FINISHED}{}", run.job), json).await?)
}
