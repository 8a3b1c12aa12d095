//! `coffer object size`, and the counts that deleting commands show.

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{bytes, count};
use coffer_mgmt_api::{CountObjects, Selection};
use coffer_types::BucketName;
use serde::Serialize;

use crate::progress::ProgressLine;
use crate::remote::call_error::CallError;
use crate::remote::session::Session;
use crate::values::ObjectPath;

#[derive(Args)]
pub(crate) struct SizeArgs {
    /// Bucket, and what the keys start with
    #[arg(value_name = "BUCKET[/PREFIX]")]
    path: ObjectPath,
    /// Include noncurrent versions and delete markers
    #[arg(long)]
    all_versions: bool,
}

impl SizeArgs {
    pub(super) fn run(self, session: &Session) -> Result<(), Failure> {
        let Self { path, all_versions } = self;
        let size = match Size::of_prefix(session, &path.bucket, &path.key, all_versions) {
            Err(error) if error.is_denied() => return Err(session.denied(&path, &error)),
            size => size?,
        };
        let mut parts = vec![count(size.objects, "object")];
        if all_versions {
            parts.extend([
                count(size.versions, "version"),
                count(size.delete_markers, "delete marker"),
            ]);
        }
        parts.push(format!("{} ({})", bytes(size.bytes), count(size.bytes, "byte")));
        session.report(&size, &format!("{path}: {}", parts.join(", ")))
    }
}

/// The totals of a selection, and the `--json` output.
#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Size {
    objects: u64,
    versions: u64,
    delete_markers: u64,
    bytes: u64,
    all_versions: bool,
    /// Limits a job to what was counted.
    #[serde(skip)]
    pub(super) counted_at: Option<String>,
}

impl Size {
    pub(crate) fn of(
        session: &Session,
        bucket: &BucketName,
        selection: Selection,
        all_versions: bool,
    ) -> Result<Self, CallError> {
        let mut request = CountObjects { selection, all_versions, ..CountObjects::default() };
        let (mut size, mut progress) =
            (Self { all_versions, ..Self::default() }, ProgressLine::new());
        loop {
            let page = session.call(bucket, &request)?;
            size.objects += page.objects;
            size.versions += page.versions;
            size.delete_markers += page.delete_markers;
            size.bytes += page.bytes;
            size.counted_at = size.counted_at.take().or(page.counted_at);
            request.cursor = page.next;
            if request.cursor.is_none() {
                return Ok(size);
            }
            progress.show(&format!("Counted {}", size.describe()));
        }
    }

    pub(crate) fn of_prefix(
        session: &Session,
        bucket: &BucketName,
        prefix: &str,
        all_versions: bool,
    ) -> Result<Self, CallError> {
        let selection = Selection { prefixes: vec![prefix.to_owned()], ..Selection::default() };
        Self::of(session, bucket, selection, all_versions)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.versions + self.delete_markers == 0
    }

    /// As in `3 objects, 1.2 KiB`. Delete markers count as versions.
    pub(crate) fn describe(&self) -> String {
        let noun = if self.all_versions { "version" } else { "object" };
        format!("{}, {}", count(self.versions + self.delete_markers, noun), bytes(self.bytes))
    }
}
