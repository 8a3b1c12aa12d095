//! Responds to the membership requests of other nodes.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use coffer_storage_engine::ports::network::{Channel, NetworkError, encode};
use coffer_storage_engine::replica::PREVIOUS_LEVEL;
use coffer_types::NodeId;
use futures::StreamExt;
use futures::stream::BoxStream;

use super::member::Member;
use super::protocol::{Condition, Contact, Greeting, Introduction, Request, Standing};
use super::{changes, pings};
use crate::tasks::timeout;

const CHANNELS_MAX: usize = 1024;
const IDLE_TIMEOUT: Duration = Duration::from_mins(1);

pub(crate) async fn run(member: Arc<Member>, channels: BoxStream<'static, Channel>) {
    let (member, runtime) = (&*member, &*member.client.world.runtime);
    let serve = |mut channel| async move {
        while timeout(runtime, IDLE_TIMEOUT, serve_one(member, &mut channel)).await == Some(Ok(()))
        {
        }
    };
    channels.for_each_concurrent(CHANNELS_MAX, serve).await;
}

async fn serve_one(member: &Member, channel: &mut Channel) -> Result<(), NetworkError> {
    let request = channel.receive().await?;
    let response = respond(member, request).await;
    channel.sender.send(vec![response]).await
}

async fn respond(member: &Member, request: Request) -> Bytes {
    match request {
        Request::Hello(caller) => encode(&Greeting::Member(introduce(member, caller))),
        Request::Announce(_) => encode(&false),
        Request::Testify => encode(&member.raft.testimony().await),
        Request::Invite => encode(&member.engine.invitation()),
        Request::Admit(applicant) => encode(&changes::admit(member, applicant).await),
        Request::Ping(ping) => encode(&pings::respond(member, &ping)),
        Request::Change(operation, name) => {
            encode(&changes::perform(member, operation, &name).await)
        }
    }
}

fn introduce(member: &Member, caller: Option<NodeId>) -> Introduction {
    let state = member.raft.state();
    let condition = member.condition();
    let leader = state.leader.filter(|_| condition == Condition::Working);
    Introduction {
        id: member.id,
        advertise: member.config.advertise.clone(),
        store: member.engine.store_id(),
        level: member.topology().level.max(PREVIOUS_LEVEL),
        term: state.term,
        applied: member.replica.applied().index,
        condition,
        leader: leader.and_then(|node| Some(Contact { node, address: member.peer(node)?.address })),
        standing: caller.map_or(Standing::Unknown, |node| member.standing_of(node)),
    }
}
