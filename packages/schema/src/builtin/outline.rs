//! A JSON tree that keeps the order of members, and its layout as text.
//!
//! Adding to a schema rewrites the document. Keeping the order keeps it recognizable to its author,
//! and keeping duplicate keys lets the compiler reject them.

use std::fmt;

use serde::de::{MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::Value as Json;

/// A container is written on one line if it ends before this column.
const WIDTH: usize = 120;

#[derive(Clone, Debug)]
pub(super) enum Node {
    Scalar(Json),
    Array(Vec<Node>),
    Object(Vec<Member>),
}

#[derive(Clone, Debug)]
pub(super) struct Member {
    pub(super) name: String,
    pub(super) value: Node,
}

impl Node {
    pub(super) fn parse(json: &[u8]) -> Result<Self, serde_json::Error> {
        serde_json::from_slice(json.strip_prefix(b"\xef\xbb\xbf").unwrap_or(json))
    }

    /// The document with two-space indentation, and short containers on one line.
    pub(super) fn to_text(&self) -> String {
        let mut text = String::new();
        self.write(&mut text, Some(0));
        text + "\n"
    }

    /// `indent` is `None` inside a container that is being written on one line.
    fn write(&self, text: &mut String, indent: Option<usize>) {
        let (open, close, children): (_, _, Vec<_>) = match self {
            Self::Scalar(json) => return text.push_str(&json.to_string()),
            Self::Array(items) => ('[', ']', items.iter().map(|item| (None, item)).collect()),
            Self::Object(members) => (
                '{',
                '}',
                members.iter().map(|member| (Some(&member.name), &member.value)).collect(),
            ),
        };
        let column = || text.len() - text.rfind('\n').map_or(0, |at| at + 1);
        let indent = indent.filter(|_| {
            !children.is_empty() && self.room_after(WIDTH.saturating_sub(column())).is_none()
        });
        let break_line = |text: &mut String, indent: usize| {
            text.push('\n');
            text.push_str(&" ".repeat(indent));
        };
        text.push(open);
        for (at, (name, child)) in children.into_iter().enumerate() {
            if at > 0 {
                text.push_str(if indent.is_some() { "," } else { ", " });
            }
            if let Some(indent) = indent {
                break_line(text, indent + 2);
            }
            if let Some(name) = name {
                text.push_str(&Json::from(name.as_str()).to_string());
                text.push_str(": ");
            }
            child.write(text, indent.map(|indent| indent + 2));
        }
        if let Some(indent) = indent {
            break_line(text, indent);
        }
        text.push(close);
    }

    /// What is left of `room` after writing the node on one line, if it fits.
    fn room_after(&self, room: usize) -> Option<usize> {
        // Each child takes two more columns: its separator or, for the last, the brackets.
        match self {
            Self::Scalar(json) => room.checked_sub(json.to_string().len()),
            Self::Array(items) => {
                items.iter().try_fold(room, |room, item| item.room_after(room.checked_sub(2)?))
            }
            Self::Object(members) => members.iter().try_fold(room, |room, member| {
                member.value.room_after(room.checked_sub(member.name.len() + r#""": "#.len() + 2)?)
            }),
        }
    }
}

impl<'de> Deserialize<'de> for Node {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(NodeVisitor)
    }
}

struct NodeVisitor;

impl<'de> Visitor<'de> for NodeVisitor {
    type Value = Node;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a JSON value")
    }

    fn visit_unit<E>(self) -> Result<Node, E> {
        Ok(Node::Scalar(Json::Null))
    }

    fn visit_bool<E>(self, flag: bool) -> Result<Node, E> {
        Ok(Node::Scalar(flag.into()))
    }

    fn visit_u64<E>(self, number: u64) -> Result<Node, E> {
        Ok(Node::Scalar(number.into()))
    }

    fn visit_i64<E>(self, number: i64) -> Result<Node, E> {
        Ok(Node::Scalar(number.into()))
    }

    fn visit_f64<E>(self, number: f64) -> Result<Node, E> {
        Ok(Node::Scalar(number.into()))
    }

    fn visit_str<E>(self, text: &str) -> Result<Node, E> {
        Ok(Node::Scalar(text.into()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut input: A) -> Result<Node, A::Error> {
        let items = std::iter::from_fn(|| input.next_element().transpose());
        items.collect::<Result<_, _>>().map(Node::Array)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut input: A) -> Result<Node, A::Error> {
        let mut members = Vec::new();
        while let Some((name, value)) = input.next_entry()? {
            members.push(Member { name, value });
        }
        Ok(Node::Object(members))
    }
}
