//! The tabs that only Zig repositories have.

mod aliases;
mod proposals;
mod publish;
mod trusted_keys;

use super::paths;
use super::section::{Link, Section};
use crate::text;

pub(super) const SECTIONS: [Section; 3] = [
    Section::new("aliases", Link::Readers(text::aliases), aliases::view),
    Section::new("keys", Link::Readers(text::trusted_keys), trusted_keys::view),
    Section::new(paths::PUBLISH_TAB, Link::Hidden { parent: None }, publish::view),
];
