//! The notification and replication rules of a bucket, and `/api/v1/deliveries`.

use coffer_access::action::{self, BucketSetting};
use coffer_access::feeds::{FeedError, Feeds};
use coffer_access::targets::TargetError;
use coffer_access::{Authorized, Server};
use coffer_mgmt_api::{
    BucketReplication, ControlBucketReplication, ControlNotifications, Deliveries, DeliveryStatus,
    Endpoint, GetBucketReplication, GetNotifications, ListDeliveries, NotificationAction,
    Notifications, ReplicationAction, SetBucketReplication, SetNotifications,
};
use coffer_storage_engine::bucket::BucketRef;
use coffer_storage_engine::feed::{BucketFeedError, Control, FeedRules, Reader, Scan};
use coffer_types::TargetName;
use hyper::StatusCode;

use super::bucket_settings::authorize;
use crate::api::Api;
use crate::failure::Failure;
use crate::model::deliveries as model;
use crate::route::{Asked, Handled, Reply};

type Proof = Authorized<BucketSetting, BucketRef>;

impl Handled for GetNotifications {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<Notifications>, Failure> {
        let get = authorize(api, &asked, BucketSetting::GetBucketNotification)?;
        let (rules, revision) = Feeds::new(&api.store).rules(&get)?;
        let rules = rules.notifications.iter().map(model::show_notification).collect();
        Ok(Reply::new(Notifications {
            rules,
            revision,
            destinations: destinations(api, &asked, &get)?,
        }))
    }
}

impl Handled for GetBucketReplication {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<BucketReplication>, Failure> {
        let get = authorize(api, &asked, BucketSetting::GetReplicationConfiguration)?;
        let (rules, revision) = Feeds::new(&api.store).rules(&get)?;
        let rules = rules.replication.iter().map(model::show_replication).collect();
        Ok(Reply::new(BucketReplication {
            rules,
            revision,
            destinations: destinations(api, &asked, &get)?,
        }))
    }
}

impl Handled for SetNotifications {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<()>, Failure> {
        let (put, feeds) =
            (authorize(api, &asked, BucketSetting::PutBucketNotification)?, Feeds::new(&api.store));
        let (old, _) = feeds.rules(&put)?;
        let notifications =
            asked.what.rules.iter().map(|rule| model::parse_notification(rule, &old)).collect();
        feeds
            .set(&put, asked.headers(), FeedRules { notifications, ..old }, asked.what.revision)
            .await?;
        Ok(Reply::new(()))
    }
}

impl Handled for SetBucketReplication {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<()>, Failure> {
        let (put, feeds) = (
            authorize(api, &asked, BucketSetting::PutReplicationConfiguration)?,
            Feeds::new(&api.store),
        );
        let (old, _) = feeds.rules(&put)?;
        let replication = asked
            .what
            .rules
            .iter()
            .map(|rule| model::parse_replication(rule, &old))
            .collect::<Result<_, _>>()?;
        feeds
            .set(&put, asked.headers(), FeedRules { replication, ..old }, asked.what.revision)
            .await?;
        Ok(Reply::new(()))
    }
}

impl Handled for ControlNotifications {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<()>, Failure> {
        let (put, feeds) =
            (authorize(api, &asked, BucketSetting::PutBucketNotification)?, Feeds::new(&api.store));
        let Self { action, target, since } = &asked.what;
        if since.is_some() && *action != NotificationAction::Replay {
            return Err(Failure::invalid_field("since", "only a replay has a start".to_owned()));
        }
        if target.is_none() && *action == NotificationAction::Skip {
            return Err(Failure::invalid_field(
                "target",
                "name the target whose event is skipped".to_owned(),
            ));
        }
        for reader in readers(&feeds, &put, target.as_ref())? {
            let request = match action {
                NotificationAction::Retry => Control::Retry,
                NotificationAction::Replay => {
                    Control::Rewind(feeds.get(&put)?.number_at(since.unwrap_or_default())?)
                }
                NotificationAction::Skip => Control::Skip(reader.next),
                NotificationAction::Acknowledge => Control::ClearLost,
            };
            feeds.control(&put, asked.headers(), &reader, request).await?;
        }
        Ok(Reply::new(()))
    }
}

impl Handled for ControlBucketReplication {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<()>, Failure> {
        let (put, feeds) = (
            authorize(api, &asked, BucketSetting::PutReplicationConfiguration)?,
            Feeds::new(&api.store),
        );
        let request = match (asked.what.action, asked.what.include_replicas) {
            (ReplicationAction::Retry, true) => {
                return Err(Failure::invalid_field(
                    "includeReplicas",
                    "only a resync sends replicas".to_owned(),
                ));
            }
            (ReplicationAction::Retry, false) => Control::Retry,
            (ReplicationAction::Resync, includes_replicas) => {
                Control::Scan(Scan { verifies: true, includes_replicas, ..Scan::default() })
            }
        };
        for reader in readers(&feeds, &put, asked.what.target.as_ref())? {
            feeds.control(&put, asked.headers(), &reader, request.clone()).await?;
        }
        Ok(Reply::new(()))
    }
}

impl Handled for ListDeliveries {
    async fn handle(api: &Api, asked: Asked<Self>) -> Result<Reply<Deliveries>, Failure> {
        asked.may(action::ListTargets, Server)?;
        Ok(Reply::new(Deliveries { destinations: api.deliveries.all()? }))
    }
}

/// Those of the proof's kind. Keys are shown only to a caller who may list them.
fn destinations(
    api: &Api,
    asked: &Asked<impl Endpoint>,
    get: &Proof,
) -> Result<Vec<DeliveryStatus>, Failure> {
    let shows_keys = asked.allowed(action::ListBucket, get.input()).is_ok();
    let mut all = api.deliveries.of(&Feeds::new(&api.store).get(get)?, shows_keys)?;
    all.retain(|it| {
        it.to_bucket.is_none() == (get.action() == BucketSetting::GetBucketNotification)
    });
    for error in all.iter_mut().filter_map(|it| it.error.as_mut()).filter(|_| !shows_keys) {
        "a delivery failed: its response can name keys, and needs s3:ListBucket".clone_into(error);
    }
    Ok(all)
}

/// Those of the proof's kind, of which there must be one.
fn readers(
    feeds: &Feeds,
    put: &Proof,
    target: Option<&TargetName>,
) -> Result<Vec<Reader>, Failure> {
    let mut all = feeds.get(put)?.state()?.map(|state| state.readers).unwrap_or_default();
    all.retain(|it| {
        it.destination.bucket.is_none() == (put.action() == BucketSetting::PutBucketNotification)
    });
    all.retain(|it| target.is_none_or(|target| it.destination.target == *target));
    if all.is_empty() {
        return Err(Failure::new(
            StatusCode::NOT_FOUND,
            "no-such-rule",
            "Rule not found",
            "the bucket has no such rule",
        ));
    }
    Ok(all)
}

impl From<FeedError> for Failure {
    fn from(error: FeedError) -> Self {
        match error {
            FeedError::Invalid(_) | FeedError::Target(TargetError::NotFound(_)) => {
                Self::invalid_field("rules", error.to_string())
            }
            FeedError::Target(error) => error.into(),
            FeedError::Denied(denied) => denied.into(),
            FeedError::Bucket(error) => error.into(),
            FeedError::Feed(BucketFeedError::Metadata(error)) => error.into(),
            FeedError::Feed(error) => Self::new(
                StatusCode::CONFLICT,
                "rules-not-changed",
                "Rules not changed",
                error.to_string(),
            ),
        }
    }
}
