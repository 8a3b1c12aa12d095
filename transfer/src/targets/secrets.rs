//! Keeps a stored secret from following its target to another server. A caller who does not know the
//! secret must not be able to redirect or intercept it.
//!
//! The secret key of an S3 target and the signing secret of a webhook are never sent, so they stay.

use coffer_control_plane::targets::{Protocol, Target};
use coffer_mgmt_api::UpdateTarget;

use super::{InvalidTarget, shown_url};

/// Fails if `change`, which turns `old` into `new`, opens a new route to a secret that it does not give.
pub(super) fn check_not_redirected(
    old: &Target,
    new: &Target,
    change: &UpdateTarget,
) -> Result<(), InvalidTarget> {
    if !has_new_route(old, new) {
        return Ok(());
    }
    let (has_token, has_hidden_path) = match &new.protocol {
        Protocol::Webhook(it) => (it.token.is_some(), shown_url(new) != new.url),
        Protocol::Nats(it) => (it.token.is_some(), false),
        Protocol::Registry(it) => (it.token.is_some(), false),
        Protocol::S3(_) | Protocol::Kafka(_) | Protocol::Amqp(_) => (false, false),
    };
    let keeps_url = change.url.as_ref().is_none_or(|url| *url == shown_url(old));
    let (field, secret, advice) = if has_token && change.token.is_none() {
        ("token", "token", "give it again (--token-file), or remove it (--no-token)")
    } else if new.login().is_some() && change.secret.is_none() {
        ("secret", "password", "give it again (--secret-file), or remove the user (--user '')")
    } else if has_hidden_path && keeps_url {
        ("url", "path of the URL", "give the whole URL again")
    } else {
        return Ok(());
    };
    let message = format!("a new server, proxy or CA does not get the stored {secret}: {advice}");
    Err(InvalidTarget::new(field, message))
}

fn has_new_route(old: &Target, new: &Target) -> bool {
    let known = origins(&old.url);
    origins(&new.url).iter().any(|origin| !known.contains(origin))
        || (new.proxy.is_some() && new.proxy_address() != old.proxy_address())
        || new.ca != old.ca
}

/// The scheme, host and port of each server in `SCHEME://A,B/PATH`.
fn origins(url: &str) -> Vec<String> {
    let (scheme, rest) = url.split_once("://").unwrap_or(("", url));
    let servers = rest.split('/').next().unwrap_or_default().split(',');
    servers.map(|server| format!("{scheme}://{server}").to_ascii_lowercase()).collect()
}
