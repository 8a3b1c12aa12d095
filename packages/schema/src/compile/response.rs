//! Compiles the arguments of the four `respond` operations.

use super::expression::{template, text};
use crate::check::findings::quote;
use crate::check::id;
use crate::check::node::{Node, is_header_name};
use crate::model::{Op, is_forbidden_header};
use crate::template::Template;

const REDIRECTS: [u16; 5] = [301, 302, 303, 307, 308];
const MAX_HEADERS: usize = 32;

pub(super) fn json(args: &Node<'_>) -> Option<Op> {
    let (status, headers) = (status(args), args.optional("headers", headers));
    // Without `body`, the empty object stands in.
    Some(Op::RespondJson { body: template(&args.at("body"))?, status: status?, headers: headers? })
}

pub(super) fn bytes(args: &Node<'_>) -> Option<Op> {
    let (status, headers) = (status(args), args.optional("headers", headers));
    let body =
        args.optional("body", text)?.map_or_else(|| Template::Constant("".into()), Template::from);
    Some(Op::RespondBytes { status: status?, headers: headers?, body })
}

pub(super) fn redirect(args: &Node<'_>) -> Option<Op> {
    let location = args.required("location", text);
    let status = args.optional("status", |node| {
        let status = node.json.as_u64();
        REDIRECTS.into_iter().find(|known| Some(u64::from(*known)) == status).or_else(|| {
            node.fail(id::INVALID_VALUE, "this is not a redirect", "Use 301, 302, 303, 307 or 308")
        })
    })?;
    Some(Op::RespondRedirect { status: status.unwrap_or(307), location: location? })
}

pub(super) fn error(args: &Node<'_>) -> Option<Op> {
    let status = args.required("status", |status| status.number_for(id::INVALID_VALUE, 400..=599));
    let code = args.required("code", Node::name);
    Some(Op::RespondError {
        message: args.required("message", text)?,
        status: status?,
        code: code?,
    })
}

fn status(args: &Node<'_>) -> Option<u16> {
    let status =
        args.optional("status", |status| status.number_for(id::INVALID_VALUE, 200..=599))?;
    Some(status.unwrap_or(200))
}

/// Headers that come from a variable are checked when the response is built.
fn headers(node: &Node<'_>) -> Option<Template> {
    let headers = template(node)?;
    if matches!(headers, Template::Reference(_)) {
        return Some(headers);
    }
    let members = node.any_object()?.json.as_object()?;
    if members.len() > MAX_HEADERS {
        return node.fail(
            id::LIMIT,
            format!("there are more than {MAX_HEADERS} headers"),
            "Remove some",
        );
    }
    for (name, value) in members {
        let header = node.at(name);
        if !is_header_name(name) {
            let message = format!("{} is not the name of a header", quote(name));
            header.reject(id::HEADERS, message, "Use letters, digits and `-`");
        } else if is_forbidden_header(name) {
            header.reject(
                id::HEADERS,
                format!("only the server may set {}", quote(name)),
                "Remove it",
            );
        } else if value.is_array() || value.is_object() {
            header.reject(id::HEADERS, "a header's value must be text", "Change it to a string");
        } else if value.as_str().is_some_and(|value| value.contains(char::is_control)) {
            header.reject(id::HEADERS, "the value has a control character", "Remove the character");
        }
    }
    Some(headers)
}
