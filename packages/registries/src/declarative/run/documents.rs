//! The operations on documents, indexes and the event log.
//!
//! A key or a value may name another package than the request's path. Each such package is
//! authorized: here for reads, and by the transaction's guard for writes.

use coffer_repo_schema::{
    Document, DocumentId, EventTypeId, Expected, IndexId, KeyField, Op, Template, Text, Value,
};

use super::state::{Run, check};
use crate::declarative::data::{Precondition, Query};
use crate::failure::{Failure, Kind, quoted};

impl<'r> Run<'r> {
    pub(super) async fn kv_get(
        &mut self,
        doc: DocumentId,
        key: &Text,
        out: &'r str,
    ) -> Result<(), Failure> {
        let document = &self.context.schema()[doc];
        let key = self.eval_key(key)?;
        // Before the document is read, so that a denial does not reveal whether it exists.
        let package = self.package_of_key(document, &key);
        package.iter().try_for_each(|package| self.context.require_package(package))?;
        let view = self.view();
        let value = match &mut self.transaction {
            Some(open) => open.transaction.get(document, &key).await?,
            None => view.get(document, &key).await?,
        };
        match &value {
            Some(value) => self.authorize_value(value)?,
            None if package.is_none() => self.note_other_package(),
            None => {}
        }
        self.set(out, value);
        Ok(())
    }

    pub(super) fn kv_put(
        &mut self,
        doc: DocumentId,
        key: &Text,
        value: &Template,
    ) -> Result<(), Failure> {
        let document = &self.context.schema()[doc];
        let (key, value) = (self.eval_key(key)?, self.value_to_store(value)?);
        self.writing()?.set(document, &key, Some(&value))
    }

    pub(super) async fn kv_cas_put(
        &mut self,
        doc: DocumentId,
        key: &Text,
        value: &Template,
        expected: &Expected,
    ) -> Result<(), Failure> {
        let document = &self.context.schema()[doc];
        let (key, value) = (self.eval_key(key)?, self.value_to_store(value)?);
        let expected = match expected {
            Expected::Absent => Value::Null,
            Expected::Value(template) => self.eval(template)?,
        };
        let precondition =
            if expected.is_null() { Precondition::Absent } else { Precondition::Equals(&expected) };
        let is_replay = self.context.request().is_none();
        let transaction = self.writing()?;
        // A follower that starts over meets the documents that it already has.
        if is_replay && transaction.get(document, &key).await?.as_ref() == Some(&value) {
            return Ok(());
        }
        transaction.cas_put(document, &key, &value, precondition).await
    }

    pub(super) fn kv_delete(&mut self, doc: DocumentId, key: &Text) -> Result<(), Failure> {
        let document = &self.context.schema()[doc];
        let key = self.eval_key(key)?;
        self.writing()?.set(document, &key, None)
    }

    pub(super) async fn index_query(&mut self, op: &'r Op) -> Result<(), Failure> {
        let Op::IndexQuery { index, by, key, limit, latest, after, out, next_out } = op else {
            unreachable!("only index.query is sent here");
        };
        let (context, key) = (self.context, self.index_key(key)?);
        let limit = query_limit(&self.eval_optional(limit.as_ref())?)?;
        let after = self.eval_optional(after.as_ref())?;
        if !after.is_null() && after.as_str().is_none() {
            let message = format!("a cursor is a string, not {}", after.kind());
            return Err(Failure::invalid(message).coded("INVALID_CURSOR"));
        }
        if self.package_of(&key).is_none() {
            self.note_other_package();
        }
        let keep = |package: Option<&str>| {
            context.request().is_none_or(|request| request.grant.may_list(package))
        };
        let query = Query {
            after: after.as_str(),
            latest: *latest,
            keep: Some(&keep),
            // A page leaves room for the response around it.
            max_bytes: self.max_json_bytes() / if next_out.is_some() { 2 } else { 1 },
            ..Query::new(&context.schema()[*index], *by, &key, limit)
        };
        let view = self.view();
        let found = match &mut self.transaction {
            Some(open) => open.transaction.query(&query).await?,
            None => view.query(&query).await?,
        };
        if next_out.is_none() && found.next.is_some() && found.rows.len() < limit {
            let problem = "the rows do not fit into one page: lower `limit`, or add `next_out`";
            return Err(self.failure(Kind::TooLarge, check::LIMIT, problem));
        }
        self.set(out, Value::list(found.rows));
        if let Some(next_out) = next_out {
            self.set(next_out, found.next);
        }
        Ok(())
    }

    pub(super) async fn index_upsert(
        &mut self,
        index: IndexId,
        key: &[KeyField],
        value: &Template,
    ) -> Result<(), Failure> {
        let index = &self.context.schema()[index];
        let (key, value) = (self.index_key(key)?, self.value_to_store(value)?);
        self.writing()?.upsert(index, &key, &value).await
    }

    pub(super) async fn index_delete(
        &mut self,
        index: IndexId,
        key: &[KeyField],
    ) -> Result<(), Failure> {
        let (index, key) = (&self.context.schema()[index], self.index_key(key)?);
        self.writing()?.remove(index, &key).await
    }

    pub(super) fn emit(&mut self, event: EventTypeId, payload: &Template) -> Result<(), Failure> {
        let (event, payload) = (&self.context.schema()[event], self.value_to_store(payload)?);
        self.writing()?.emit(event, &payload)
    }

    fn package_of_key(&self, document: &Document, key: &str) -> Option<String> {
        let packages = self.context.schema().packages.as_ref()?;
        if !packages.name_fields.iter().all(|field| document.key_fields.contains(field)) {
            return None;
        }
        let fields = document.key.capture(key)?;
        packages.name_from(|field| fields.get(field)?.as_str())
    }

    fn package_of(&self, value: &Value) -> Option<String> {
        self.context.schema().packages.as_ref()?.name_of(value)
    }

    /// Keeps the result out of a package's cache: what was not found may come with another package.
    fn note_other_package(&self) {
        if let Some(request) = self.context.request() {
            request.grant.note_other_package();
        }
    }

    fn index_key(&self, fields: &[KeyField]) -> Result<Value, Failure> {
        let members =
            fields.iter().map(|field| Ok((field.name.as_str(), self.eval(&field.value)?)));
        let key = Value::Object(members.collect::<Result<_, Failure>>()?);
        self.authorize_value(&key)?;
        Ok(key)
    }

    fn value_to_store(&mut self, template: &Template) -> Result<Value, Failure> {
        let value = self.eval(template)?;
        if value.has_blob() || value.has_stream() {
            let problem = "a blob or a stream cannot be stored as JSON: store its digest";
            return Err(self.fault(check::VALUE, problem));
        }
        self.progress.variables.count(&value);
        Ok(value)
    }

    fn authorize_value(&self, value: &Value) -> Result<(), Failure> {
        self.package_of(value).map_or(Ok(()), |package| self.context.require_package(&package))
    }
}

/// A `limit` usually comes from the query string, so it may be text, and may be empty.
fn query_limit(value: &Value) -> Result<usize, Failure> {
    if value.is_null() || value.as_str() == Some("") {
        return Ok(Op::DEFAULT_QUERY_LIMIT);
    }
    let text = value.to_text().unwrap_or(value.kind().into());
    let limit = text.parse().ok().filter(|limit| (1..=Op::MAX_QUERY_LIMIT).contains(limit));
    limit.ok_or_else(|| {
        let (most, given) = (Op::MAX_QUERY_LIMIT, quoted(&text));
        Failure::invalid(format!("the limit must be a number from 1 to {most}, not {given}"))
    })
}
