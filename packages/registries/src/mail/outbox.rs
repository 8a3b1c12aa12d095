//! Delivers mail in the background. The queue is bounded and in memory, so a restart empties it.

use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use coffer_connectors::mail::{Mail, MailError, Mailer};
use coffer_storage_engine::ports::Runtime;
use hyper::http::Extensions;
use tokio::sync::Semaphore;

use crate::shared::{Shared, lock};
use crate::usage;

/// Messages that may wait in each queue.
const WAITING_MAX: usize = 1_000;
/// Connections to the relay for each queue.
const CONNECTIONS: usize = 2;
const RETRY_DELAYS: [Duration; 3] =
    [Duration::from_secs(1), Duration::from_mins(1), Duration::from_mins(10)];

/// Two queues, so that a bulk publish does not delay a password reset.
#[derive(Default)]
pub(super) struct Outbox {
    pub(super) codes: Queue,
    pub(super) notices: Queue,
    /// Why the relay was unusable at the last attempt, if it was.
    relay_error: Arc<Mutex<Option<String>>>,
}

pub(super) struct Queue {
    slots: Arc<Semaphore>,
    connections: Arc<Semaphore>,
}

pub(crate) fn add_state(states: &mut Extensions) {
    states.insert(Arc::new(Outbox::default()));
}

pub(crate) fn relay_error(shared: &Shared) -> Option<String> {
    lock(&shared.state::<Outbox>().relay_error).clone()
}

impl Default for Queue {
    fn default() -> Self {
        Self {
            slots: Arc::new(Semaphore::new(WAITING_MAX)),
            connections: Arc::new(Semaphore::new(CONNECTIONS)),
        }
    }
}

impl Queue {
    /// Queues a message, if a relay is configured.
    pub(super) fn push(&self, shared: &Arc<Shared>, mail: Mail) {
        let Some(mailer) = shared.config.mailer.clone() else { return };
        let Ok(slot) = Arc::clone(&self.slots).try_acquire_owned() else {
            usage::counters(shared).mail_failed.fetch_add(1, Ordering::Relaxed);
            tracing::warn!("a mail was dropped because the queue is full: check the SMTP relay");
            return;
        };
        let runtime = &shared.config.world.runtime;
        let delivery = Delivery {
            mailer,
            mail,
            id: shared.new_id(),
            connections: Arc::clone(&self.connections),
            runtime: Arc::clone(runtime),
            relay_error: Arc::clone(&shared.state::<Outbox>().relay_error),
        };
        // A waiting message must not keep the store open.
        let shared = Arc::downgrade(shared);
        let task = async move {
            let result = delivery.run().await;
            drop(slot);
            if let Err(error) = &result {
                tracing::warn!(%error, "a mail was not delivered to the SMTP relay");
            }
            if let Some(shared) = shared.upgrade() {
                let counters = usage::counters(&shared);
                let counter =
                    if result.is_ok() { &counters.mail_sent } else { &counters.mail_failed };
                counter.fetch_add(1, Ordering::Relaxed);
            }
        };
        runtime.spawn("mail", Box::pin(task));
    }
}

struct Delivery {
    mailer: Arc<Mailer>,
    mail: Mail,
    id: String,
    connections: Arc<Semaphore>,
    runtime: Arc<dyn Runtime>,
    relay_error: Arc<Mutex<Option<String>>>,
}

impl Delivery {
    async fn run(&self) -> Result<(), MailError> {
        for delay in RETRY_DELAYS {
            match self.attempt().await {
                Err(error) if error.is_transient() => {
                    tracing::info!(%error, "a mail will be retried");
                }
                result => return result,
            }
            self.runtime.sleep(delay).await;
        }
        self.attempt().await
    }

    async fn attempt(&self) -> Result<(), MailError> {
        let _connection = self.connections.acquire().await.expect("it is never closed");
        let result = Box::pin(self.mailer.send(&self.mail, &self.id)).await;
        // A bad recipient or message says nothing about the relay.
        let error = result.as_ref().err();
        if error.is_none_or(MailError::is_of_relay) {
            *lock(&self.relay_error) = error.map(ToString::to_string);
        }
        result
    }
}
