//! Merges the sorted rows of an overlay into a table of redb.
//!
//! Extent ids ascend, and so do the keys of many uploads. Such rows form *spans*: no stored key lies
//! between them. A cursor writes a span as whole, full leaves. Inserted one by one, each row would
//! descend the tree, and leaves in the middle of a table would stay half empty.

use std::ops::Bound;

use redb::{ReadableTable, Table};

use super::overlay::Row;

/// Rows that are tested together for being a span. A test costs about as much as one insertion.
const SPAN_MIN: usize = 64;

pub(super) type WritableTable<'t> = Table<'t, &'static [u8], &'static [u8]>;

/// Writes rows and removals whose keys ascend. `preload` is called with the remaining rows before
/// scattered ones are written, and returns how many of them it has prepared.
pub(super) fn merge(
    table: &mut WritableTable<'_>,
    mut rows: &[&Row],
    preload: &dyn Fn(&[&Row]) -> usize,
) -> Result<(), redb::Error> {
    let mut unprepared = rows.len();
    while !rows.is_empty() {
        let span = span_len(table, rows)?;
        let (next, rest) = rows.split_at(span.max(SPAN_MIN).min(rows.len()));
        if span >= SPAN_MIN {
            write_span(table, next)?;
        } else {
            if (SPAN_MIN..=unprepared).contains(&rows.len()) {
                unprepared = rows.len() - preload(rows);
            }
            write_each(table, next)?;
        }
        rows = rest;
    }
    Ok(())
}

/// How many of the first rows fall into the same gap between stored keys.
fn span_len(table: &WritableTable<'_>, rows: &[&Row]) -> Result<usize, redb::Error> {
    let mut gap = table.lower_bound(Bound::Included(rows[0].key()))?;
    Ok(match gap.peek_next()? {
        Some((stored, _)) => rows.partition_point(|row| row.key() < stored.value()),
        None => rows.len(),
    })
}

fn write_span(table: &mut WritableTable<'_>, span: &[&Row]) -> Result<(), redb::Error> {
    let mut cursor = table.lower_bound_mut(Bound::Included(span[0].key()))?;
    for row in span {
        // A gap has nothing to remove.
        if let Some(value) = row.value() {
            cursor.insert_before(row.key(), value)?;
        }
    }
    Ok(cursor.close()?)
}

fn write_each(table: &mut WritableTable<'_>, rows: &[&Row]) -> Result<(), redb::Error> {
    for row in rows {
        match row.value() {
            Some(value) => table.insert(row.key(), value)?,
            None => table.remove(row.key())?,
        };
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use redb::backends::InMemoryBackend;
    use redb::{Database, ReadableTableMetadata};

    use super::*;
    use crate::index::TableId;
    use crate::index::database::definition;
    use crate::index::overlay::Overlay;

    fn with_table(test: impl FnOnce(&mut WritableTable<'_>)) {
        let database = Database::builder().create_with_backend(InMemoryBackend::new());
        let database = database.expect("in memory");
        let transaction = database.begin_write().expect("in memory");
        test(&mut transaction.open_table(definition("rows")).expect("in memory"));
    }

    fn write(table: &mut WritableTable<'_>, rows: impl Iterator<Item = (u32, Option<Vec<u8>>)>) {
        let mut overlay = Overlay::new(1);
        for (key, value) in rows {
            overlay.set(TableId(0), &key.to_be_bytes(), value.as_deref());
        }
        merge(table, &overlay.rows(TableId(0)).collect::<Vec<_>>(), &|rows| rows.len())
            .expect("in memory");
    }

    #[test]
    fn spans_end_at_stored_keys_which_are_replaced_or_removed() {
        with_table(|table| {
            let mut model = BTreeMap::new();
            let rounds = [(300..900).step_by(101), (0..1_200).step_by(1), (0..2_000).step_by(3)];
            for (round, keys) in (0..).zip(rounds) {
                let is_kept = |key: u32| key % 3 != u32::from(round);
                let rows = keys.map(|key| (key, is_kept(key).then(|| vec![round; 40])));
                write(table, rows.clone());
                model.extend(rows);
                for (key, value) in &model {
                    let stored = table.get(&key.to_be_bytes()[..]).expect("in memory");
                    assert_eq!(stored.map(|it| it.value().to_vec()), *value, "{key}");
                }
            }
        });
    }

    #[test]
    fn a_span_in_the_middle_of_a_table_fills_its_leaves() {
        with_table(|table| {
            let row = |key| (key, Some(vec![0; 100]));
            write(table, [0, u32::MAX].into_iter().map(row));
            write(table, (1..2_000).map(row));
            let stats = table.stats().expect("in memory");
            assert!(stats.fragmented_bytes() < stats.stored_bytes() / 5, "{stats:?}");
        });
    }
}
