//! What the compiler reports about a schema document.

use std::fmt;

/// One finding: a reason to reject the document, or a warning.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// The id of the check, built in or declared by the document.
    pub check: String,
    /// The part of the report that it belongs to.
    pub category: Category,
    /// Where it is, such as `$.api.routes[2].pipeline[0].op`.
    pub path: String,
    /// What is wrong.
    pub message: String,
    /// What to change, as a sentence.
    pub remedy: String,
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "[{}] {}: {}. {}", self.check, self.path, self.message, self.remedy)
    }
}

/// Why a document was rejected. `Display` prints one line for each problem.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejection {
    /// Never empty.
    pub problems: Vec<Problem>,
}

impl fmt::Display for Rejection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the schema was rejected:")?;
        self.problems.iter().try_for_each(|problem| write!(f, "\n{problem}"))
    }
}

impl std::error::Error for Rejection {}

/// The six parts of a check report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Category {
    /// Syntax, layout, references and limits.
    Document,
    /// Entities, stores, documents, indexes and retention.
    Storage,
    /// Operations, their arguments and their variables.
    Operations,
    /// Route ids, paths and responses, and upstreams.
    Routes,
    /// Scopes and policies.
    Authorization,
    /// The invariants and checks that the document declares.
    Invariants,
}

impl Category {
    /// All categories, in the order of the report.
    pub const ALL: [Self; 6] = [
        Self::Document,
        Self::Storage,
        Self::Operations,
        Self::Routes,
        Self::Authorization,
        Self::Invariants,
    ];

    /// Its name in a report.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Document => "document",
            Self::Storage => "storage",
            Self::Operations => "operations",
            Self::Routes => "routes",
            Self::Authorization => "authorization",
            Self::Invariants => "invariants",
        }
    }
}
