//! `comments/OWNER/REPO`, with Zepplin's fields.

use coffer_package_types::Comment;
use serde::Deserialize;
use serde_json::{Value, json};

use super::messages::{created, no_content, ok, parse_id, read};
use crate::community::comments;
use crate::failure::Failure;
use crate::service::{Answer, Call, Inbound};
use crate::text::iso;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewComment {
    content: String,
    parent_id: Option<u64>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NewContent {
    content: String,
}

pub(super) async fn serve(
    call: &Call<'_>,
    package: &str,
    route: &[&str],
    body: &mut Inbound,
) -> Result<Answer, Failure> {
    let caller = &call.is("ZigComments").asker;
    match (call.method(), route) {
        ("GET", []) => {
            let all = comments::list(caller, package).await?.comments;
            let all: Vec<_> = all.iter().map(|comment| comment_json(package, comment)).collect();
            call.json_listing(&json!({ "comments": all })).await
        }
        ("POST", []) => {
            let NewComment { content, parent_id } = read(call, body).await?;
            let comment = comments::post(caller, package, &content, parent_id).await?;
            Ok(created(&comment_json(package, &comment)))
        }
        ("PUT" | "PATCH", [id]) => {
            let NewContent { content } = read(call, body).await?;
            let comment = comments::edit(caller, package, parse_id(id)?, &content).await?;
            Ok(ok(&comment_json(package, &comment)))
        }
        ("DELETE", [id]) => {
            comments::delete(caller, package, parse_id(id)?).await.map(|()| no_content())
        }
        (_, []) => Err(Failure::wrong_method("GET, HEAD, POST")),
        (_, [_]) => Err(Failure::wrong_method("PUT, PATCH, DELETE")),
        _ => Err(Failure::no_path()),
    }
}

fn comment_json(package: &str, comment: &Comment) -> Value {
    json!({
        "id": comment.id,
        "package_id": package,
        "user_id": comment.author_id,
        "username": comment.author,
        "display_name": comment.author,
        "content": comment.text,
        "created_at": iso(comment.created, false),
        "updated_at": iso(comment.edited.unwrap_or(comment.created), false),
        "parent_id": comment.parent,
    })
}
