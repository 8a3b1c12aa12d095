//! Lists the keys to which rules can apply, for a scan or a preview.

use coffer_types::{BucketId, ObjectKey};

use crate::index::{IndexView, TableId};
use crate::metadata::MetadataError;
use crate::metadata::lifecycle::Source;
use crate::metadata::tables::{
    UPLOADS, VERSIONS, parse_version_key, prefix_end, table_name, version_key_stem, version_prefix,
};

/// The first `limit` keys behind `after` that have a version or an upload, and begin with one of the
/// `prefixes`, which are in order and do not overlap.
pub(super) fn page(
    view: &IndexView,
    bucket: BucketId,
    prefixes: &[&str],
    after: Option<&ObjectKey>,
    limit: usize,
) -> Result<Vec<ObjectKey>, MetadataError> {
    let is_passed = |prefix: &str| {
        after.is_some_and(|after| after.as_str() > prefix && !after.as_str().starts_with(prefix))
    };
    let from = after.map(|after| behind(bucket, after));
    let mut keys = Vec::new();
    for prefix in prefixes.iter().filter(|prefix| !is_passed(prefix)) {
        let (stem, wanted) = (version_key_stem(bucket, prefix.as_bytes()), limit - keys.len());
        let of = |table| keys_of(view, table, bucket, &stem, from.as_deref(), wanted);
        let mut found = of(VERSIONS)?;
        found.append(&mut of(UPLOADS)?);
        found.sort_by(|a, b| a.as_bytes().cmp(b.as_bytes()));
        found.dedup();
        found.truncate(wanted);
        keys.append(&mut found);
        if keys.len() == limit {
            break;
        }
    }
    Ok(keys)
}

/// The distinct keys of `versions` or `uploads`, whose rows begin alike.
fn keys_of(
    view: &IndexView,
    table: TableId,
    bucket: BucketId,
    stem: &[u8],
    from: Option<&[u8]>,
    limit: usize,
) -> Result<Vec<ObjectKey>, MetadataError> {
    let mut rows = view.below(table, stem, from);
    let mut keys: Vec<ObjectKey> = Vec::new();
    while keys.len() < limit
        && let Some((row_key, _)) = rows.next().transpose()?
    {
        let damaged = MetadataError::Row { table: table_name(table) };
        let (key, _) = parse_version_key(&row_key).ok_or(damaged)?;
        if keys.last() == Some(&key) {
            rows.seek(&behind(bucket, &key));
        } else {
            keys.push(key);
        }
    }
    Ok(keys)
}

/// What sorts between the rows of a key and those of the next one.
fn behind(bucket: BucketId, key: &ObjectKey) -> Vec<u8> {
    prefix_end(&version_prefix(bucket, key.as_bytes())).expect("the prefix ends with a zero byte")
}
