//! Stores the settings and silences of alerts, and which alerts were sent.
//!
//! Each is a list of names and values in a document of the kind `settings`. Each change names
//! the revision that it saw, so no lock is needed in a cluster.

use std::collections::BTreeMap;
use std::sync::Arc;

use coffer_access::action::{self, Action};
use coffer_access::record::{self, SETTINGS};
use coffer_access::{Access, Authorized, DocumentStore, Entry, Server, documents};
use coffer_storage_engine::Engine;
use coffer_storage_engine::documents::{DocumentError, PutDocument};
use coffer_types::{AuditTopic, TargetName};
use futures::future::BoxFuture;

use super::targets::{Target, TargetError, Targets};

/// The name of the value in [`AlertRecord::Settings`] that names the target.
pub const TARGET: &str = "target";

/// One of the documents.
#[derive(Clone, Copy, Debug)]
pub enum AlertRecord {
    /// Recipients and thresholds.
    Settings,
    /// When each silence ends.
    Silences,
    /// The alerts whose start was sent, and whose end was not.
    Sent,
}

/// Names with their values.
pub type Values = BTreeMap<String, String>;

/// A document as it was read.
#[derive(Clone, Debug, Default)]
pub struct StoredValues {
    /// Its contents.
    pub values: Values,
    revision: u64,
}

impl AlertRecord {
    fn name(self) -> &'static str {
        match self {
            Self::Settings => "alerts/settings",
            Self::Silences => "alerts/silences",
            Self::Sent => "alerts/sent",
        }
    }

    /// A record that does not decode counts as empty, so that it can be replaced.
    pub(super) fn read(self, engine: &Engine) -> Result<StoredValues, DocumentError> {
        let Some(document) = engine.document(SETTINGS, self.name())? else {
            return Ok(StoredValues::default());
        };
        let values = record::decode_settings(&document.bytes).unwrap_or_default();
        Ok(StoredValues { values: values.into_iter().collect(), revision: document.revision })
    }

    fn put(self, seen: &StoredValues, values: Values) -> PutDocument {
        let bytes = record::encode_settings(&values.into_iter().collect());
        let put = documents::write(SETTINGS, self.name(), bytes);
        PutDocument { expected_revision: Some(seen.revision), ..put }
    }
}

type Written<'a> = BoxFuture<'a, Result<(), DocumentError>>;

/// The documents about alerts.
pub struct AlertRecords {
    engine: Engine,
    access: Arc<Access>,
}

impl AlertRecords {
    /// Its writes may use the reserve of a full drive, which is when alerts matter most.
    pub fn new(engine: &Engine, access: Arc<Access>) -> Self {
        Self { engine: Engine::urgent(engine), access }
    }

    /// A document as this node knows it.
    pub fn read(&self, record: AlertRecord) -> Result<StoredValues, DocumentError> {
        record.read(&self.engine)
    }

    /// A target that receives alerts, or is about to.
    pub fn target(&self, name: &TargetName) -> Result<Target, TargetError> {
        Ok(Targets::new(self.engine.clone(), Arc::clone(&self.access)).read(name)?.target)
    }

    /// Replaces the settings, unless they have changed since they were read.
    pub fn set_settings(
        &self,
        allowed: &Authorized<action::ConfigureAlerts, Server>,
        seen: &StoredValues,
        values: Values,
    ) -> Written<'static> {
        self.commit(allowed, AlertRecord::Settings, seen, values)
    }

    /// The same for the silences.
    pub fn set_silences(
        &self,
        allowed: &Authorized<action::SilenceAlerts, Server>,
        seen: &StoredValues,
        values: Values,
    ) -> Written<'static> {
        self.commit(allowed, AlertRecord::Silences, seen, values)
    }

    /// The same for the alerts that were sent. Call it on the leader.
    pub fn set_sent(&self, seen: &StoredValues, values: Values) -> Written<'_> {
        DocumentStore::put_document(&self.engine, AlertRecord::Sent.put(seen, values))
    }

    fn commit(
        &self,
        allowed: &Authorized<impl Action, Server>,
        record: AlertRecord,
        seen: &StoredValues,
        values: Values,
    ) -> Written<'static> {
        let only_in = |one: &Values, other: &Values| {
            one.clone().into_iter().filter(|(name, value)| other.get(name) != Some(value)).collect()
        };
        let entry = Entry {
            before: only_in(&seen.values, &values),
            after: only_in(&values, &seen.values),
            ..self.access.entry(AuditTopic::Settings, allowed)
        };
        let (engine, put) = (self.engine.asked_by(allowed.asker()), record.put(seen, values));
        Box::pin(async move { engine.commit(vec![put], &entry).await })
    }
}
