//! The Zig API's routes for aliases, comments, stars, roles, trusted keys, deprecation and deletion.
//! The rules are in [`crate::community`] and [`crate::package`].

mod aliases;
mod comments;
mod messages;
mod packages;
mod publishers;

use crate::failure::Failure;
use crate::service::{Answer, Call, Inbound};
use crate::zig::name::PackageName;

/// Returns `None` for other routes.
pub(super) async fn serve(
    call: &Call<'_>,
    route: &[&str],
    body: &mut Inbound,
) -> Result<Option<Answer>, Failure> {
    // Boxed, so that other requests do not pay for the size of these futures.
    let response = match route {
        ["resolve", name] => Box::pin(aliases::resolve(call, name)).await,
        ["aliases", rest @ ..] => Box::pin(aliases::serve(call, rest, body)).await,
        ["proposals", rest @ ..] => Box::pin(aliases::serve_proposals(call, rest, body)).await,
        ["keys", rest @ ..] => Box::pin(publishers::serve_keys(call, rest, body)).await,
        ["namespaces", name, rest @ ..] => {
            Box::pin(publishers::serve_namespace(call, name, rest)).await
        }
        ["comments", owner, repo, rest @ ..] => {
            let package = PackageName::new(owner, repo)?;
            Box::pin(comments::serve(call, package.as_str(), rest, body)).await
        }
        ["packages", owner, repo, rest @ ..] if packages::has_route(call.method(), rest) => {
            let package = PackageName::new(owner, repo)?;
            Box::pin(packages::serve(call, package.as_str(), rest, body)).await
        }
        _ => return Ok(None),
    };
    response.map(Some)
}
