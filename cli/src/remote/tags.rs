//! Tags on the command line, for buckets, objects and lifecycle filters.

use coffer_mgmt_api::Tag;
use coffer_server::failure::Failure;
use serde_json::json;

use super::session::Session;
use crate::table::table;

/// Parses `KEY=VALUE`. The value may be empty, and may contain `=`.
pub(super) fn parse(text: &str) -> Result<Tag, &'static str> {
    let (key, value) = text.split_once('=').ok_or("expected KEY=VALUE, such as team=web")?;
    Ok(Tag { key: key.to_owned(), value: value.to_owned() })
}

/// A tag as it is typed.
pub(super) fn text(tag: &Tag) -> String {
    format!("{}={}", tag.key, tag.value)
}

pub(super) fn print(session: &Session, tags: &[Tag]) -> Result<(), Failure> {
    session.print(&json!({ "tags": tags }), || {
        table(["KEY", "VALUE"], tags.iter().map(|tag| [tag.key.clone(), tag.value.clone()]))
    })
}
