//! Rehearsals: all that one has written can be found, and what it has removed still holds its bytes.

use std::collections::BTreeMap;

use super::{Walk, versions};
use crate::metadata::lifecycle::Source;
use crate::metadata::rehearsal::{ChangesRow, RehearsalRow, UndoRow, changes, place, undo_rows};
use crate::metadata::rows::{Row, VersionRow};
use crate::metadata::tables::VERSIONS;
use crate::metadata::{MetadataError, query};

pub(super) fn check(walk: &mut Walk<'_>) -> Result<(), MetadataError> {
    let view = walk.view;
    let stored = changes(view).collect::<Result<BTreeMap<_, _>, _>>()?;
    let Some(RehearsalRow { since, .. }) = view.row(RehearsalRow::KEY)? else {
        if !stored.is_empty() || undo_rows(view).next().is_some() {
            walk.findings.push("a rehearsal is over, but not all of it was undone".to_owned());
        }
        return Ok(());
    };
    let mut counted = BTreeMap::<_, ChangesRow>::new();
    for (bucket, row) in &stored {
        counted.entry(*bucket).or_default().is_new = row.is_new;
    }
    for row in undo_rows(view) {
        let (row_key, row) = row?;
        let (bucket, key, seq) = place(&row_key)?;
        if let Some(counter) = counted.entry(bucket).or_default().counter(&row) {
            *counter += 1;
        }
        let (is_own, exists) = (seq.0 > since, view.get(VERSIONS, &row_key)?.is_some());
        let is_right = match &row {
            UndoRow::Written | UndoRow::Begun => is_own,
            UndoRow::Changed(_) => !is_own && exists,
            UndoRow::Removed { version, .. } => {
                versions::check_bytes(walk, bucket, &key, seq, &VersionRow::decode(version)?);
                !is_own && !exists && walk.settings.contains_key(&bucket)
            }
        };
        if !is_right {
            walk.findings.push(format!("{key:?}: the rehearsal has a wrong record of it"));
        }
    }
    if counted != stored {
        walk.findings.push(format!("the rehearsal counts {stored:?}, and has {counted:?}"));
    }
    for row in query::with_prefix(view, VERSIONS, &[]) {
        let (row_key, _) = row?;
        let (bucket, key, seq) = place(&row_key)?;
        if seq.0 > since
            && walk.hidden_by(bucket, &key, seq.0).is_none()
            && view.row(&UndoRow::key(&row_key))? != Some(UndoRow::Written)
        {
            walk.findings.push(format!("{key:?}: it would outlast the rehearsal that wrote it"));
        }
    }
    Ok(())
}
