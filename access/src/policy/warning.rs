//! Warnings: parts of a valid policy that may not do what its author expects.

use std::fmt;

use super::error::Problem;
use super::json::Node;

/// The most warnings kept for one policy, so that responses and logs stay small.
const WARNINGS_MAX: usize = 50;

/// A warning about one place in a policy. Line and column count from 1.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Warning {
    /// The line.
    pub line: usize,
    /// The column, in characters.
    pub column: usize,
    /// What the author should know.
    pub message: String,
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}, column {}: {}", self.line, self.column, self.message)
    }
}

/// Collects the warnings of a policy while it is parsed.
#[derive(Default)]
pub(super) struct Warnings {
    kept: Vec<Warning>,
    /// The first warning beyond the limit, and how many there are.
    overflow: Option<(Warning, usize)>,
}

impl Warnings {
    pub(super) fn add(&mut self, node: Node<'_>, message: String) {
        if let Some((_, count)) = &mut self.overflow {
            *count += 1;
            return;
        }
        let located = node.error(Problem::Refused(message));
        let (line, column) = (located.line, located.column);
        let warning = Warning { line, column, message: located.problem.to_string() };
        if self.kept.len() < WARNINGS_MAX {
            self.kept.push(warning);
        } else {
            self.overflow = Some((warning, 1));
        }
    }

    /// The warnings in the order of the text.
    pub(super) fn finish(mut self) -> Vec<Warning> {
        self.kept.sort_by_key(|warning| (warning.line, warning.column));
        if let Some((first, count)) = self.overflow {
            let message = format!("further warnings are not shown: {count}");
            self.kept.push(Warning { message, ..first });
        }
        self.kept
    }
}
