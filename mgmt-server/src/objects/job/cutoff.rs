//! The moment at which a selection was counted. A job that names it leaves later writes alone, so it
//! touches nothing that the user did not see before confirming.

use coffer_control_plane::job::Jobs;
use coffer_storage_engine::bucket::BucketInfo;
use coffer_types::{BucketId, Timestamp};
use serde::{Deserialize, Serialize};

use crate::failure::Failure;
use crate::objects::client::BucketClient;
use crate::objects::cursor;

/// It has both, because listings of current objects have dates but no positions.
#[derive(Serialize, Deserialize)]
pub(crate) struct Cutoff {
    bucket: BucketId,
    pub(super) position: u64,
    pub(super) time: Timestamp,
}

impl Cutoff {
    /// The present moment, as clients get it.
    pub(crate) fn now(
        jobs: &Jobs,
        client: &BucketClient,
        bucket: &BucketInfo,
    ) -> Result<String, Failure> {
        let position = jobs.log_position(&client.bucket)?;
        Ok(cursor::encode(&Self { bucket: bucket.id, position, time: client.caller.time() }))
    }

    /// `None` unless it is from a count of this very bucket.
    pub(super) fn parse(text: &str, bucket: &BucketInfo) -> Option<Self> {
        let cutoff = cursor::decode::<Option<Self>>(Some(text)).ok().flatten();
        cutoff.filter(|it| it.bucket == bucket.id)
    }
}
