//! Sends the events that a target's rules select, each until the target acknowledges it or it is set
//! aside. An event that was set aside is sent again only when an operator asks for that.

use std::pin::pin;
use std::time::Duration;

use coffer_connectors::publish::{Message, PublishError, Publisher};
use coffer_control_plane::feeds::{Dialect, Feeds, KeyFilter, PACKAGE_PUBLISHED, Publication};
use coffer_control_plane::targets::Target;
use coffer_mgmt_api::DeliveryAttempt;
use coffer_s3_gateway::events::Record;
use coffer_storage_engine::feed::{
    BucketEvent, BucketFeedError, EventSubject, FeedReader, NotificationRule, RejectedEvent,
};
use futures::future::{self, BoxFuture};
use futures::{FutureExt, StreamExt, stream};
use serde_json::json;

use super::activity::EventId;
use super::rejection::{AttemptLog, Rejections, may_be_own};
use super::worker::{Permit, Worker};
use crate::sync::lock;
use crate::targets::{self, InvalidTarget};

const RETRY_PAGE: usize = 256;
const RETRY_POLL: Duration = Duration::from_millis(500);

struct Notifier<'a> {
    worker: &'a Worker,
    feeds: &'a Feeds,
    publisher: Publisher,
    region: &'a str,
    attempts: AttemptLog,
}

/// An attempt that failed.
struct Failure {
    error: PublishError,
    attempt: DeliveryAttempt,
}

/// An event, with the first rule that selects it.
struct Selected<'a> {
    event: BucketEvent,
    package: Option<Publication>,
    key: String,
    rule: &'a NotificationRule,
    name: &'static str,
}

pub(super) async fn run(
    worker: &Worker,
    feeds: &Feeds,
    target: &Target,
    region: &str,
) -> Result<(), InvalidTarget> {
    let publisher = targets::publisher(target)?;
    let notifier = &Notifier { worker, feeds, publisher, region, attempts: AttemptLog::default() };
    let handle = move |event: BucketEvent| {
        if lock(&worker.activity.finished).contains(event.number) {
            return None;
        }
        let selected = Selected::of(event, &worker.reader.rules.notifications)?;
        let key = selected.key.clone();
        Some(worker.in_turn(&key, move |permit| notifier.deliver(selected, permit).boxed()))
    };
    future::select(pin!(worker.follow(&handle)), pin!(notifier.retry_rejected())).await;
    Ok(())
}

impl<'a> Notifier<'a> {
    /// Ends when the event is acknowledged, or durably set aside.
    async fn deliver(&self, selected: Selected<'_>, mut permit: Permit<'a>) {
        let Worker { reader, activity, .. } = self.worker;
        let id = EventId { generation: reader.reader.generation, number: selected.event.number };
        let (message, mut backoff) = (selected.message(reader, self.region), activity.backoff());
        let mut rejections = Rejections::default();
        while let Err(Failure { error, attempt }) = self.attempt(&selected, &message).await {
            // If it cannot be stored, the event stays in the feed.
            if rejections.add(&error, &self.attempts)
                && reader.set_aside(selected.rejected(&attempt)).await.is_ok()
            {
                let (bucket, to) = (reader.feed.bucket(), &reader.reader.destination.target);
                tracing::info!(%bucket, %to, %error, "a rejected event was set aside");
                return lock(&activity.finished).add(id);
            }
            // Keeping the permit meanwhile spares a target that is down.
            backoff.wait_for_event(id, attempt).await;
            if may_be_own(&error) {
                drop(permit);
                permit = self.worker.permit().await;
            }
        }
        // An earlier worker may have set it aside, before a crash or a replay.
        if reader.reader.failed > 0 {
            self.remove_rejected(id.number).await;
        }
        lock(&activity.finished).add(id);
    }

    async fn attempt(&self, selected: &Selected<'_>, message: &Message) -> Result<(), Failure> {
        let (Worker { reader, activity, lane, .. }, number) = (self.worker, self.attempts.begin());
        let now = activity.world.clock.wall();
        let published = if self.feeds.may_notify(reader.feed.bucket(), selected.rule, now) {
            self.publisher.publish_in_turn(message, &lane.limiter).await
        } else {
            // This counts as an outage, so that the event waits in the backlog.
            Err(PublishError::Rejected(format!(
                "the user or role that saved the rule {} is gone or disabled, or may no longer use \
                 the target or set the bucket's notifications: delete the rule, or first take it \
                 over by creating it again with another ID",
                selected.rule.id
            )))
        };
        match published {
            Ok(response) => {
                self.attempts.accept(number);
                activity.succeeded(selected.name, &selected.key, response, 0);
                Ok(())
            }
            Err(error) => {
                let attempt = activity.failed(selected.name, &selected.key, error.to_string());
                Err(Failure { error, attempt })
            }
        }
    }

    /// Sends the rejected events that an operator has marked. Never ends.
    async fn retry_rejected(&self) {
        loop {
            // An index that cannot be read also ends the worker.
            let due = self.worker.reader.due(RETRY_PAGE).unwrap_or_default();
            if due.is_empty() {
                self.worker.sleep(RETRY_POLL).await;
            }
            let resend = |RejectedEvent { event, key, .. }| {
                self.worker.in_order(&key, move || self.resend(event).boxed())
            };
            stream::iter(due).for_each_concurrent(None, resend).await;
        }
    }

    /// Ends when the target has accepted or rejected the event, or the event was dropped.
    async fn resend(&self, event: BucketEvent) {
        let (Worker { reader, activity, .. }, number) = (self.worker, event.number);
        // Changed rules apply to these events as they do to the backlog.
        if let Some(selected) = Selected::of(event, &reader.rules.notifications) {
            let (message, mut backoff) =
                (selected.message(reader, self.region), activity.backoff());
            while self.is_set_aside(number)
                && let Err(Failure { error, attempt }) = self.attempt(&selected, &message).await
            {
                if may_be_own(&error) {
                    return self.store(&|| reader.reject_again(selected.rejected(&attempt))).await;
                }
                backoff.wait(attempt.response).await;
            }
        }
        self.remove_rejected(number).await;
    }

    fn is_set_aside(&self, number: u64) -> bool {
        let FeedReader { feed, reader, .. } = &self.worker.reader;
        !matches!(feed.rejected_event(reader, number), Ok(None))
    }

    async fn remove_rejected(&self, number: u64) {
        let FeedReader { feed, reader, .. } = &self.worker.reader;
        if self.is_set_aside(number) {
            self.store(&|| feed.remove_rejected(reader, vec![number])).await;
        }
    }

    /// Repeats a commit until it succeeds, because giving up would repeat its event.
    async fn store(
        &self,
        commit: &(dyn Fn() -> BoxFuture<'a, Result<(), BucketFeedError>> + Sync),
    ) {
        let mut backoff = self.worker.activity.backoff();
        while let Err(error) = commit().await {
            backoff.wait(format!("cannot store the progress here: {error}")).await;
        }
    }
}

impl<'a> Selected<'a> {
    fn of(event: BucketEvent, rules: &'a [NotificationRule]) -> Option<Self> {
        let (key, package) = match &event.subject {
            EventSubject::Version(change) => (change.key.as_str().to_owned(), None),
            EventSubject::Commit(entry) => {
                Publication::of(entry).map(|it| (it.path.clone(), Some(it)))?
            }
        };
        let name_in = |rule: &NotificationRule| match &event.subject {
            EventSubject::Version(change) => {
                Dialect::of(&rule.written_as).select(&rule.events, change)
            }
            EventSubject::Commit(_) => rule
                .events
                .iter()
                .any(|name| name == PACKAGE_PUBLISHED)
                .then_some(PACKAGE_PUBLISHED),
        };
        let mut matching = rules.iter().filter(|rule| KeyFilter::of(rule).matches(&key));
        let (rule, name) = matching.find_map(|rule| Some((rule, name_in(rule)?)))?;
        Some(Self { event, package, key, rule, name })
    }

    fn rejected(&self, attempt: &DeliveryAttempt) -> RejectedEvent {
        let DeliveryAttempt { time, event: name, key, response: error, .. } = attempt.clone();
        RejectedEvent { event: self.event.clone(), name, key, error, time }
    }

    fn message(&self, reader: &FeedReader, region: &str) -> Message {
        let (Self { event, rule, name, .. }, bucket) = (self, reader.feed.bucket());
        let record = Record {
            bucket,
            region,
            rule: &rule.id,
            encodes_key: true,
            requester: event.requester.as_ref(),
            dialect: Dialect::of(&rule.written_as),
            name,
            event,
        };
        let record = match &event.subject {
            EventSubject::Version(change) => {
                record.of_version(change, reader.feed.version(change).as_ref())
            }
            EventSubject::Commit(_) => {
                self.package.iter().map(|package| record.of_package(package)).collect()
            }
        };
        let key = format!("{bucket}/{}", self.key);
        // The time tells an event from one that has its number after a restore.
        let unique =
            format!("{bucket} {} {} {}", reader.reader.id, event.number, event.time.as_millis());
        Message {
            id: blake3::hash(unique.as_bytes()).to_hex()[..32].to_owned(),
            body: format!(r#"{{"EventName":"{name}","Key":{},"Records":[{record}]}}"#, json!(key))
                .into(),
            key,
        }
    }
}
