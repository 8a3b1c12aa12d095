//! Clients that write documents. Each write is one command with three effects: the document, a twin
//! with the same bytes, and an entry of the audit that has them too. Every read compares the three.

use std::time::Duration;

use coffer_storage_engine::audit::{AuditEntry, Retention, Trail};
use coffer_storage_engine::documents::{DocumentError, PutDocument};
use coffer_storage_engine::fuzzing::document_kind;
use zeroize::Zeroizing;

use super::bundles::BUNDLES;
use super::choice::{DOCUMENTS, SECRET};
use super::client::{Client, OWNER, metadata_failure};
use super::session::Answer;
use crate::model::{DocumentAction, DocumentReply};
use crate::scene::Activity;

/// The kind and the name of a document.
type Name = (&'static str, &'static str);

/// Ends the name of the twin.
const TWIN: &str = ".twin";
/// So little that most writes leave something to trim.
const KEEP: Retention = Retention { age: Duration::MAX, entries: 2 };

impl Client {
    /// Calls the engine, and has the answer judged.
    pub(crate) async fn on_document(&self, name: Name, action: DocumentAction) {
        let id = self.session.lock().call_document(name, action.clone());
        let answer = if BUNDLES.contains(&name) {
            self.ask_bundle(name.1, id, &action).await
        } else {
            self.ask_document(name, &action).await
        };
        if self.watch.is_over() {
            return;
        }
        self.watch.tell("answer", id, || format!("{id} {name:?} {action:?}: {answer:?}"));
        let trims = {
            let mut session = self.session.lock();
            session.admit(&format!("document {name:?}, operation {id}: {action:?}"), &answer);
            let is_written = matches!(answer, Answer::Reply(DocumentReply::Written(_)));
            session.answer_document(name, id, answer);
            is_written && session.rng.chance(1, 2)
        };
        if trims {
            // It may fail with the drive. The next read shows whether it did any harm.
            let _ = self.during(Activity::TrimAudit, self.engine.trim_audit(KEEP)).await;
        }
    }

    pub(super) async fn during<T>(&self, activity: Activity, call: impl Future<Output = T>) -> T {
        self.watch.begins(activity);
        let answer = call.await;
        if !self.watch.is_over() {
            self.watch.ends(activity);
        }
        answer
    }

    async fn ask_document(
        &self,
        (kind, name): Name,
        action: &DocumentAction,
    ) -> Answer<DocumentReply> {
        let asked = match action {
            DocumentAction::Get => self.read_document((kind, name)),
            DocumentAction::Put { expected, bytes } => {
                let put = |name| PutDocument {
                    kind: document_kind(kind, kind == SECRET),
                    name,
                    expected_revision: *expected,
                    bytes: bytes.clone().map(Zeroizing::new),
                };
                let puts = [put(name.to_owned()), put(format!("{name}{TWIN}"))];
                let entry = AuditEntry { trail: trail((kind, name)), bytes: noted(bytes.as_ref()) };
                let engine = self.engine.audited(entry);
                let written = self.during(Activity::WriteBatch, engine.put_documents(&puts));
                written.await.map(DocumentReply::Written)
            }
        };
        match asked {
            Ok(reply) => Answer::Reply(reply),
            Err(DocumentError::Conflict { actual, .. }) => {
                Answer::Reply(DocumentReply::Conflict(actual))
            }
            Err(DocumentError::Metadata(error)) => metadata_failure(&error),
            Err(error) => Answer::Wrong(error.to_string()),
        }
    }

    /// Reads a document, its twin and its whole trail, as they are at one moment.
    fn read_document(&self, (kind, name): Name) -> Result<DocumentReply, DocumentError> {
        let documents = self.engine.documents(document_kind(kind, kind == SECRET))?;
        let find = |name: &str| {
            let found = documents.iter().find(|document| document.name == name)?;
            Some((found.revision, found.bytes.to_vec()))
        };
        let (one, twin) = (find(name), find(&format!("{name}{TWIN}")));
        let entries = self.engine.audit(&[trail((kind, name))], None, usize::MAX)?;
        let newest = entries.first().map_or(&[][..], |entry| &entry.bytes);
        let agree = one == twin && newest == noted(one.as_ref().map(|(_, bytes)| bytes));
        Ok(if agree { DocumentReply::Found(one) } else { DocumentReply::Torn })
    }
}

/// Each document has a trail of its own.
fn trail(name: Name) -> Trail {
    let found = (0..).zip(DOCUMENTS).find(|(_, known)| *known == name);
    Trail { account: OWNER, topic: found.expect("one of the list").0 }
}

/// The entry for a document with these bytes; empty for one that does not exist.
fn noted(bytes: Option<&Vec<u8>>) -> Vec<u8> {
    bytes.map_or_else(Vec::new, |bytes| [&[1], &bytes[..]].concat())
}
