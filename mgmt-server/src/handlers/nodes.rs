//! `/api/v1/nodes`: the members of a cluster, for the root account.

use coffer_access::action::{self, Action};
use coffer_access::{Authorized, Server};
use coffer_mgmt_api::{
    CancelNodeDrain, ChangedNode, DrainNode, ListNodes, NodeDrain, NodeInfo, NodeRole, NodeState,
    Nodes, ParityChange, ReadmitNode, RemoveNode, SetParity, State, StopCheck,
};
use hyper::StatusCode;

use super::drives::shown_drives;
use crate::api::Api;
use crate::cluster::{ClusterService, NodeChange, NodeChangeError};
use crate::failure::Failure;
use crate::route::{ApiRequest, Handled, Reply};

impl Handled for ListNodes {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<Nodes>, Failure> {
        let allowed = asked.may(action::GetOverview, Server)?;
        let details = asked.what.details;
        let list = match &api.cluster {
            Some(cluster) => cluster.nodes(&allowed, details).await,
            None => single_node(api, &allowed, details)?,
        };
        Ok(Reply::new(list))
    }
}

impl Handled for DrainNode {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<NodeDrain>, Failure> {
        let allowed = asked.may(action::DrainNode, Server)?;
        let Self { node, preview } = &asked.what;
        let cluster = cluster(api)?;
        let change =
            if *preview { NodeChange::CheckDrain(&allowed) } else { NodeChange::Drain(&allowed) };
        let id = cluster.change(change, node.trim()).await?;
        let estimate = cluster.estimate_drain(id);
        if !preview {
            api.store.audit_node_change(&allowed, id).await;
        }
        Ok(Reply::new(estimate))
    }
}

impl Handled for CancelNodeDrain {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<ChangedNode>, Failure> {
        let allowed = asked.may(action::CancelNodeDrain, Server)?;
        change(api, NodeChange::CancelDrain, &allowed, &asked.what.node).await
    }
}

impl Handled for RemoveNode {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<ChangedNode>, Failure> {
        let allowed = asked.may(action::RemoveNode, Server)?;
        let kind = if asked.what.accept_loss {
            NodeChange::RemoveAcceptingLoss
        } else {
            NodeChange::Remove
        };
        change(api, kind, &allowed, &asked.what.node).await
    }
}

impl Handled for ReadmitNode {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<ChangedNode>, Failure> {
        let allowed = asked.may(action::ReadmitNode, Server)?;
        let Self { node, address } = &asked.what;
        change(api, |allowed| NodeChange::Readmit(allowed, address), &allowed, node).await
    }
}

impl Handled for SetParity {
    async fn handle(api: &Api, asked: ApiRequest<Self>) -> Result<Reply<ParityChange>, Failure> {
        let allowed = asked.may(action::SetParity, Server)?;
        let change = cluster(api)?.set_parity(&allowed, asked.what).await?;
        if !asked.what.preview {
            let job = format!("Parity from {} to {}", change.before.parity, change.after.parity);
            api.store.audit_job(&allowed, job).await;
        }
        Ok(Reply::new(change))
    }
}

async fn change<'a, A: Action>(
    api: &Api,
    kind: impl FnOnce(&'a Authorized<A, Server>) -> NodeChange<'a>,
    allowed: &'a Authorized<A, Server>,
    node: &str,
) -> Result<Reply<ChangedNode>, Failure> {
    let id = cluster(api)?.change(kind(allowed), node.trim()).await?;
    api.store.audit_node_change(allowed, id).await;
    Ok(Reply::new(ChangedNode { id: id.to_string() }))
}

fn cluster(api: &Api) -> Result<&dyn ClusterService, NodeChangeError> {
    let detail =
        "this server is not part of a cluster: see docs/operations/cluster.md to add nodes";
    api.cluster.as_deref().ok_or_else(|| NodeChangeError::Rejected(detail.to_owned()))
}

/// A store without peers is its own leader, and healthy by the rule of `coffer status`.
fn single_node(
    api: &Api,
    allowed: &Authorized<action::GetOverview, Server>,
    details: bool,
) -> Result<Nodes, Failure> {
    let drives = shown_drives(&api.store.status(allowed)?);
    let id = api.store.node_id().to_string();
    Ok(Nodes {
        cluster: None,
        epoch: 0,
        this_node: id.clone(),
        leader: Some(id.clone()),
        healthy: api.process.local_overview().state == State::Serving && drives.are_healthy(),
        tolerates: 0,
        tolerates_zone: None,
        nodes: vec![NodeInfo {
            id,
            address: None,
            role: NodeRole::Voter,
            state: NodeState::Up,
            offline_since: None,
            version: api.place.version.clone(),
            applied: 0,
            stored: drives.drives.iter().map(|drive| drive.stored).sum(),
            drives: if details { drives.drives } else { Vec::new() },
            clock_offset_millis: None,
            zone: None,
            scrub: None,
            stop: details.then(|| StopCheck::unless(Some(StopCheck::ONLY_NODE.to_owned()))),
        }],
        warnings: Vec::new(),
        advice: Vec::new(),
        older_version_on: Vec::new(),
    })
}

impl From<NodeChangeError> for Failure {
    fn from(error: NodeChangeError) -> Self {
        match error {
            NodeChangeError::UnknownNode(detail) => {
                Self::new(StatusCode::NOT_FOUND, "no-such-node", "No such node", detail)
            }
            NodeChangeError::Rejected(detail) => Self::new(
                StatusCode::CONFLICT,
                "node-change-rejected",
                "Node change rejected",
                detail,
            ),
            NodeChangeError::Unavailable(detail) => Self::unavailable(detail),
        }
    }
}
