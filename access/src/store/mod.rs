//! The only way from a protocol crate to the engine. Each method, except the lookup of a bucket,
//! requires the proof that its own action was allowed, so a protocol crate that skips
//! authorization, or authorizes another action, does not compile. The metadata log records for each
//! change who requested it.
//!
//! A proof that depends on a stored version is bound to it (`bound`). Only the server calls the engine directly, for what needs
//! no permission, such as status and statistics.

mod attributes;
pub(crate) mod bound;
mod buckets;
mod cluster;
mod compression;
mod copies;
mod drives;
mod import;
mod keys;
mod lifecycle;
mod objects;
mod owners;
mod protection;
mod quotas;
mod replicas;
mod repositories;
mod scrub;
pub(crate) mod store_key;
mod uploads;
mod write_audit;

use std::sync::Arc;

use coffer_storage_engine::Engine;
use coffer_storage_engine::engine::ClockHistory;
use coffer_storage_engine::feed::Requester;
use coffer_types::AuditTopic;

use crate::action::Action;
use crate::authorize::Authorized;
use crate::directory::Access;
use crate::model::entry::{Entry, properties};
use crate::{DocumentStore, Server, record};

pub use self::attributes::{FoundAcl, ObjectAclError};
pub use self::owners::{Owners, UploadOwners};
pub use self::repositories::{REPOSITORY_MARKER, RepositoryReader, RepositoryWriter, WriteError};
pub use self::uploads::OwnUpload;

/// The engine, for callers that can prove their permission. Cheap to clone.
#[derive(Clone)]
pub struct Store {
    pub(crate) engine: Engine,
    /// Decides the requests of its callers.
    pub access: Arc<Access>,
}

impl Store {
    /// Wraps an engine.
    pub fn new(engine: Engine, access: Arc<Access>) -> Self {
        Self { engine, access }
    }

    /// See [`Engine::clock_history`].
    pub fn clock_history(&self) -> ClockHistory {
        self.engine.clock_history()
    }

    /// Writes to the audit who begins or stops a job. A drive that is full or failing needs its
    /// backup and its scrub most, so then the entry goes to the log alone.
    pub async fn audit_job<A: Action>(&self, proof: &Authorized<A, Server>, job: String) {
        // In a cluster, the paths of drives and targets are those of one node.
        let node = self.engine.peer(self.engine.node_id()).map(|own| ("node", own.address));
        let after = properties([("job", job)].into_iter().chain(node));
        let entry = Entry { after, ..self.access.entry(AuditTopic::Settings, proof) };
        if self.changed_by(proof).commit(Vec::new(), &entry).await.is_err() {
            entry.log();
        }
    }

    /// The engine, for a change that this proof allows. The log records who requested the change.
    fn changed_by<A: Action, T>(&self, proof: &Authorized<A, T>) -> Engine {
        let engine = self.engine.asked_by(proof.asker()).requested_by(self.requester(proof));
        if proof.principal().is_site() { engine.for_primary() } else { engine }
    }

    /// Whom the events of a change name.
    fn requester<A: Action, T>(&self, proof: &Authorized<A, T>) -> Requester {
        let (principal, sent) = (proof.principal(), proof.sent());
        let user = self.access.glance().actor_name(principal).map(String::from);
        let name = user.or_else(|| Some(principal.account()?.name.to_string()));
        Requester {
            name: name.unwrap_or_default(),
            address: sent.client.address.to_canonical(),
            request: sent.id.0,
            is_form: false,
        }
    }

    /// The engine, for a change that is committed together with its entry of the audit.
    pub(crate) fn audited<A: Action, T>(&self, proof: &Authorized<A, T>, entry: &Entry) -> Engine {
        self.changed_by(proof).audited(record::encode_entry(entry))
    }
}
