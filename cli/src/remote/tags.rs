//! Tags on the command line, for buckets, objects and lifecycle filters.

use std::path::PathBuf;

use clap::Args;
use coffer_cli_common::failure::Failure;
use coffer_mgmt_api::Tag;
use serde_json::json;

use super::lists;
use super::session::Session;
use crate::table::table;

/// Tags from the command line, from a file, or both.
#[derive(Args)]
pub(crate) struct TagArgs {
    /// Tags: at most 50 for a bucket, and 10 for an object
    #[arg(value_name = "KEY=VALUE", value_parser = parse, required_unless_present = "file")]
    tags: Vec<Tag>,
    /// File with one KEY=VALUE on each line; - reads standard input
    #[arg(long)]
    file: Option<PathBuf>,
}

impl TagArgs {
    pub(super) fn read(mut self) -> Result<Vec<Tag>, Failure> {
        let trimmed = |line: &str| {
            parse(line).map(|it| Tag { key: it.key.trim().into(), value: it.value.trim().into() })
        };
        self.tags.extend(lists::read(self.file.as_deref(), trimmed)?);
        Ok(self.tags)
    }
}

/// The new tags, and those of `old` that have other keys.
pub(super) fn merged(old: &[Tag], new: &[Tag]) -> Vec<Tag> {
    let kept = old.iter().filter(|old| new.iter().all(|new| new.key != old.key));
    kept.chain(new).cloned().collect()
}

/// `old` is `None` if the caller may not read the tags.
pub(super) fn report_dropped(old: Option<&[Tag]>, new: &[Tag], adding_form: Option<&str>) {
    lists::report_dropped("tag", old.map(|old| lists::dropped(old, new, text)), adding_form);
}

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
