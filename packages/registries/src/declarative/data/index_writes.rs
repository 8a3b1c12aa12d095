//! Adds and removes index rows in a transaction.
//!
//! A document has at most one row under each key of an index. What these operations read to keep
//! that true is checked at commit at every isolation level.

use coffer_repo_schema::value::Object;
use coffer_repo_schema::{Index, IndexKey, Value};

use super::documents::{self, text_of};
use super::rows::{self, Row};
use super::transaction::Transaction;
use super::walk::Walk;
use crate::failure::Failure;

/// Room in a stored row for its fields, which all fit into object keys.
const FIELDS_BYTES_MAX: usize = 16 << 10;

impl Transaction<'_> {
    /// Inserts or replaces a row under each key of the index.
    pub(crate) async fn upsert(
        &mut self,
        index: &Index,
        key: &Value,
        value: &Value,
    ) -> Result<(), Failure> {
        let (schema, what) = (self.schema(), format!("the row of the index {}", index.name));
        let (source, limit) = (&schema[index.source], schema.limits.max_kv_value_bytes);
        documents::to_bytes(value, limit, &what)?;
        let row = Row { fields: rows::fields_of(index, source, key, value)?, value: value.clone() };
        let bytes = documents::to_bytes(&row.to_stored(), limit + FIELDS_BYTES_MAX, &what)?;
        self.touch(&row)?;

        if let Some(entry) = rows::entry_path(index, source, &row.fields) {
            self.remove_rows_of(index, &row.fields).await?;
            self.write(entry, Some(documents::to_bytes(&row.fields, FIELDS_BYTES_MAX, &what)?))?;
        }
        for key in &index.keys {
            let path = rows::path(index, key, &row.fields);
            if self.may_hold_other_package(key)
                && let Some(replaced) = self.read_checked(&path).await?
            {
                self.touch(&Row::from_stored(&replaced))?;
            }
            self.write(path, Some(bytes.clone()))?;
        }
        Ok(())
    }

    /// Removes every row that has the fields in `key`, which are the first of the index's first key.
    pub(crate) async fn remove(&mut self, index: &Index, key: &Value) -> Result<(), Failure> {
        rows::check_scalars(index, key)?;
        self.authorize(key)?;
        let prefix = rows::prefix(index, &index.keys[0], key);
        let mut after = None::<String>;
        loop {
            // In small steps, so that a limit ends the removal before the rows fill the memory.
            let names = self.next_names(&prefix, after.as_deref()).await?;
            if names.is_empty() {
                return Ok(());
            }
            for name in names {
                let stored = self.read_checked(&[prefix.as_str(), &name].concat()).await?;
                if let Some(row) =
                    stored.as_ref().map(Row::from_stored).filter(|row| has_fields(row, key))
                {
                    self.remove_rows(index, &row.fields).await?;
                }
                after = Some(name);
            }
        }
    }

    /// The listing is checked at commit, so that no matching row that was added meanwhile survives.
    async fn next_names(
        &mut self,
        prefix: &str,
        after: Option<&str>,
    ) -> Result<Vec<String>, Failure> {
        const STEP: usize = 100;
        let source = self.view().overlaid(&self.overlay).source;
        let mut walk = Walk::new(source, prefix.to_owned(), STEP).traced(Some(&mut self.trace));
        if let Some(after) = after {
            walk.seek(after);
        }
        let mut names = Vec::new();
        while names.len() < STEP
            && let Some(item) = walk.next().await?
        {
            names.push(item.name);
        }
        Ok(names)
    }

    /// Removes the rows of the document that has the key fields in `document`, wherever they are.
    pub(super) async fn remove_rows_of(
        &mut self,
        index: &Index,
        document: &Value,
    ) -> Result<(), Failure> {
        let fields = match rows::entry_path(index, &self.schema()[index.source], document) {
            Some(entry) => self.read_checked(&entry).await?,
            None => Some(document.clone()),
        };
        match fields {
            Some(fields) => self.remove_rows(index, &fields).await,
            None => Ok(()),
        }
    }

    /// Removes the rows at the paths of these fields, and their entry.
    async fn remove_rows(&mut self, index: &Index, fields: &Value) -> Result<(), Failure> {
        let source = &self.schema()[index.source];
        for key in &index.keys {
            let path = rows::path(index, key, fields);
            let Some(stored) = self.read_checked(&path).await? else { continue };
            let row = Row::from_stored(&stored);
            // Under a unique key, another document may have taken the place.
            if rows::same_document(source, &row.fields, fields) {
                self.touch(&row)?;
                self.write(path, None)?;
            }
        }
        rows::entry_path(index, source, fields).map_or(Ok(()), |entry| self.write(entry, None))
    }

    /// Whether the row that an upsert replaces can belong to another package than the new one.
    fn may_hold_other_package(&self, key: &IndexKey) -> bool {
        let is_column = |name: &String| rows::columns(key).any(|column| column == name);
        self.schema().packages.as_ref().is_some_and(|it| !it.name_fields.iter().all(is_column))
    }

    /// Authorizes a change of the row, and notes its package for summaries and caches.
    fn touch(&mut self, row: &Row) -> Result<(), Failure> {
        self.authorize(&row.fields)?;
        self.authorize(&row.value)?;
        let package = self.package_of(&row.fields).or_else(|| self.package_of(&row.value));
        self.row_packages.insert(package);
        Ok(())
    }
}

fn has_fields(row: &Row, wanted: &Value) -> bool {
    let mut members = wanted.as_object().into_iter().flat_map(Object::iter);
    members.all(|(name, _)| text_of(&row.fields, name) == text_of(wanted, name))
}
