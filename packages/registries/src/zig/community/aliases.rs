//! `resolve`, `aliases` and `proposals`.

use coffer_package_types::{Alias, AliasChange, AliasProposal, Vote};
use hyper::StatusCode;
use serde::Deserialize;
use serde_json::{Value, json};

use super::messages::{created, no_content, ok, parse_id, read};
use crate::community::aliases::{self, SetAliasError};
use crate::community::proposals;
use crate::failure::Failure;
use crate::service::{self, Answer, Call, Inbound};
use crate::text::iso;
use crate::zig::client::is_zion;

/// Names its package in either of the forms that `resolve` returns.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewAlias {
    full_name: Option<String>,
    owner: Option<String>,
    repo: Option<String>,
    #[serde(default)]
    replace: bool,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewProposal {
    short_name: String,
    full_name: String,
    #[serde(default)]
    reason: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Ballot {
    vote: Vote,
}

pub(super) async fn resolve(call: &Call<'_>, name: &str) -> Result<Answer, Failure> {
    service::only_reads(&call.head.method)?;
    let alias = aliases::resolve(&call.is("ZigResolve").asker, name).await?;
    if is_zion(call) {
        // Zion takes a response with any other field to mean that there is no such alias.
        return call.json_listing(&json!({ "full_name": alias.package, "resolved": true })).await;
    }
    call.json_listing(&alias_json(&alias)).await
}

pub(super) async fn serve(
    call: &Call<'_>,
    route: &[&str],
    body: &mut Inbound,
) -> Result<Answer, Failure> {
    let caller = &call.asker;
    match (call.method(), route) {
        ("GET", []) => list(call, None).await,
        ("GET", [name]) => resolve(call, name).await,
        ("PUT", [name]) => set(call.is("ZigSetAlias"), name, read(call, body).await?).await,
        ("DELETE", [name]) => {
            call.is("ZigDeleteAlias");
            aliases::delete(caller, name).await.map(|()| no_content())
        }
        ("GET", [name, "history"]) => {
            call.is("ZigAliases");
            let history = aliases::history(caller, name).await?;
            let changes: Vec<_> = history.changes.iter().map(change_json).collect();
            call.json_listing(&json!({ "history": changes, "truncated": history.more })).await
        }
        (_, [] | [_, "history"]) => Err(Failure::wrong_method("GET, HEAD")),
        (_, [_]) => Err(Failure::wrong_method("GET, HEAD, PUT, DELETE")),
        _ => Err(Failure::no_path()),
    }
}

pub(super) async fn list(call: &Call<'_>, package: Option<&str>) -> Result<Answer, Failure> {
    let after = call.is("ZigAliases").parameter("after");
    let page = aliases::list(&call.asker, package, after.as_deref()).await?;
    let aliases: Vec<_> = page.aliases.iter().map(alias_json).collect();
    call.json_listing(&json!({ "aliases": aliases, "next": page.next })).await
}

async fn set(call: &Call<'_>, name: &str, new: NewAlias) -> Result<Answer, Failure> {
    let package = match (new.full_name, new.owner, new.repo) {
        (Some(full_name), None, None) => full_name,
        (None, Some(owner), Some(repo)) => format!("{owner}/{repo}"),
        _ => return Err(Failure::invalid("send either `full_name`, or `owner` and `repo`")),
    };
    match aliases::set(&call.asker, name, &package, new.replace).await {
        Ok(alias) => Ok(ok(&alias_json(&alias))),
        Err(SetAliasError::Failed(failure)) => Err(failure),
        Err(SetAliasError::Taken { message, suggestions }) => {
            let error = json!({
                "message": message,
                "documentation_url": format!("{}/docs", call.url()),
                "suggestions": suggestions,
            });
            Ok(service::json(StatusCode::CONFLICT, &error))
        }
    }
}

pub(super) async fn serve_proposals(
    call: &Call<'_>,
    route: &[&str],
    body: &mut Inbound,
) -> Result<Answer, Failure> {
    let caller = &call.is("ZigProposals").asker;
    match (call.method(), route) {
        ("GET", []) => {
            let open = proposals::list(caller).await?.proposals;
            let open: Vec<_> = open.iter().map(proposal_json).collect();
            Ok(ok(&json!({ "proposals": open })))
        }
        ("POST", []) => {
            let NewProposal { short_name, full_name, reason } = read(call, body).await?;
            let proposal = proposals::propose(caller, &short_name, &full_name, &reason).await?;
            Ok(created(&proposal_json(&proposal)))
        }
        ("PUT", [id, "vote"]) => {
            let Ballot { vote } = read(call, body).await?;
            Ok(ok(&proposal_json(&proposals::vote(caller, parse_id(id)?, Some(vote)).await?)))
        }
        ("DELETE", [id, "vote"]) => {
            Ok(ok(&proposal_json(&proposals::vote(caller, parse_id(id)?, None).await?)))
        }
        ("POST", [id, decision @ ("accept" | "reject")]) => {
            proposals::close(caller, parse_id(id)?, *decision == "accept").await?;
            Ok(no_content())
        }
        (_, []) => Err(Failure::wrong_method("GET, HEAD, POST")),
        (_, [_, "vote"]) => Err(Failure::wrong_method("PUT, DELETE")),
        (_, [_, "accept" | "reject"]) => Err(Failure::wrong_method("POST")),
        _ => Err(Failure::no_path()),
    }
}

fn alias_json(alias: &Alias) -> Value {
    let (owner, repo) = alias.package.split_once('/').unwrap_or_default();
    json!({
        "short_name": alias.name,
        "full_name": alias.package,
        "owner": owner,
        "repo": repo,
        "created_at": iso(alias.created, false),
        "created_by": alias.by,
    })
}

fn change_json(change: &AliasChange) -> Value {
    json!({
        "action": if change.deleted { "deleted" } else { "set" },
        "full_name": change.package,
        "proposal_id": change.proposal,
        "changed_at": iso(change.time, false),
        "changed_by": change.by,
    })
}

fn proposal_json(proposal: &AliasProposal) -> Value {
    json!({
        "id": proposal.id,
        "short_name": proposal.alias,
        "full_name": proposal.package,
        "reason": proposal.reason,
        "created_at": iso(proposal.created, false),
        "created_by": proposal.by,
        "votes_for": proposal.votes_for,
        "votes_against": proposal.votes_against,
        "own_vote": proposal.own_vote,
    })
}
