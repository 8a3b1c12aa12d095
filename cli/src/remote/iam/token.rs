//! `coffer token`: bearer tokens, and the keys that sign all tokens.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Subcommand};
use coffer_cli_common::failure::Failure;
use coffer_cli_common::units::{date_time, span};
use coffer_mgmt_api::{
    CreateToken, ListSigningKeys, ListTokens, RevokeToken, RotateSigningKey, SigningKey,
    SigningKeys, Token, TokenScope, Tokens,
};
use coffer_types::quantity::parse_duration;
use coffer_types::{AccessKeyId, RepositoryName, Timestamp, UserName};
use serde_json::json;

use crate::output::{self, note, print_secret};
use crate::prompt::{Confirmation, read_input};
use crate::remote::dry_run;
use crate::remote::session::{Run, Session};
use crate::table::{optional, table, yes_or_no};
use crate::terminal::one_line;
use crate::values::expiry;

#[derive(Subcommand)]
pub(crate) enum TokenCommand {
    /// List bearer tokens
    List,
    /// Create a bearer token that acts for you, and ends with your access key
    Create(CreateArgs),
    /// Revoke a bearer token
    #[command(arg = dry_run::flag())]
    Delete {
        /// Token ID, as `coffer token list` shows it
        #[arg(value_parser = AccessKeyId::parse)]
        id: AccessKeyId,
    },
    /// List the keys that sign bearer tokens and session tokens
    SigningKeys,
    /// Sign new tokens with a new key, and end all existing ones after an overlap
    RotateSigningKey {
        /// How long existing tokens keep working, at most 90d; 0s ends them now
        #[arg(long, value_name = "DURATION", default_value = "7d", value_parser = parse_duration)]
        overlap: Duration,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

#[derive(Args)]
pub(crate) struct CreateArgs {
    /// The most that the token may do: read, write or admin
    #[arg(long, value_parser = parse_scope, required_unless_present = "policy_file")]
    scope: Option<TokenScope>,
    /// Limit the scope to this package repository
    #[arg(long, value_parser = RepositoryName::parse)]
    repository: Option<RepositoryName>,
    /// JSON file with a policy to use instead of a scope; - reads standard input
    #[arg(long, value_name = "FILE", conflicts_with_all = ["scope", "repository"])]
    policy_file: Option<PathBuf>,
    /// Duration or time after which it stops working, at most 366d [default: 30d]
    #[arg(long, value_name = "WHEN", value_parser = expiry)]
    expires: Option<Timestamp>,
    /// What the token is for
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
}

impl Run for TokenCommand {
    fn run(self, session: &Session) -> Result<(), Failure> {
        match self {
            Self::List => list(session),
            Self::Create(args) => create(session, args),
            Self::Delete { id } if session.is_dry_run() => {
                if all_tokens(session)?.iter().all(|token| token.id != id) {
                    return Err(Failure::failed(format!(
                        "token {id} does not exist, or is not yours"
                    )));
                }
                session.would_delete(format!("token {id}"))
            }
            Self::Delete { id } => {
                session.call(&id, &RevokeToken {})?;
                session.report(&json!({ "revoked": id }), &format!("Revoked token {id}."))
            }
            Self::SigningKeys => print_keys(session, &session.call(&(), &ListSigningKeys {})?),
            Self::RotateSigningKey { overlap, confirmation } => {
                let time = span(overlap.as_secs());
                confirmation
                    .ask(&format!("End all existing tokens and temporary keys in {time}?"))?;
                let overlap_seconds = overlap.as_secs().try_into().unwrap_or(u32::MAX);
                print_keys(session, &session.call(&(), &RotateSigningKey { overlap_seconds })?)
            }
        }
    }
}

fn parse_scope(text: &str) -> Result<TokenScope, &'static str> {
    let found = TokenScope::ALL.into_iter().find(|scope| scope.as_str() == text);
    found.ok_or("expected read, write or admin")
}

fn create(session: &Session, args: CreateArgs) -> Result<(), Failure> {
    let policy = args.policy_file.as_deref().map(read_input).transpose()?;
    let request = CreateToken {
        scope: args.scope,
        repository: args.repository,
        policy: policy.map(|text| text.to_string()),
        description: args.description.unwrap_or_default(),
        expires_at: args.expires,
    };
    let created = session.call(&(), &request)?;
    let subject = format!("token {}", created.id);
    if session.json {
        return print_secret(&output::json(&created), &subject);
    }
    let until = date_time(created.expires_at);
    note(&format!(
        "Created {subject}, valid until {until}. Save it now: it cannot be shown again."
    ));
    print_secret(&(one_line(created.token.expose()) + "\n"), &subject)
}

fn all_tokens(session: &Session) -> Result<Vec<Token>, Failure> {
    Ok(session.all_pages(&(), ListTokens::default(), |_, Tokens { tokens, next }| {
        (tokens, next.map(|after| ListTokens { after: Some(after) }))
    })?)
}

fn list(session: &Session) -> Result<(), Failure> {
    let tokens = all_tokens(session)?;
    let row = |token: &Token| {
        [
            token.id.to_string(),
            token.user.as_ref().map_or_else(|| "(account)".to_owned(), UserName::to_string),
            token.scope.clone(),
            yes_or_no(token.active),
            date_time(token.expires_at),
            token.description.clone(),
        ]
    };
    session.print(&json!({ "tokens": tokens }), || {
        table(["ID", "OWNER", "SCOPE", "ACTIVE", "EXPIRES", "DESCRIPTION"], tokens.iter().map(row))
    })
}

fn print_keys(session: &Session, all: &SigningKeys) -> Result<(), Failure> {
    let row = |key: &SigningKey| {
        [key.id.clone(), date_time(key.created_at), optional(key.retires_at.map(date_time))]
    };
    session.print(all, || table(["ID", "CREATED", "RETIRES"], all.keys.iter().map(row)))
}
