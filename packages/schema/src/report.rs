//! The result of checking a schema document, by category.

use crate::check::findings::Findings;
use crate::compile;
use crate::model::{Category, Problem};

/// What `check_report` found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// One result for each of `Category::ALL`, in that order.
    pub categories: Vec<CategoryResult>,
}

/// The findings of one category.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CategoryResult {
    /// The category.
    pub category: Category,
    /// False if the document could not be read far enough to run this category's checks.
    pub is_checked: bool,
    /// The reasons to reject the document.
    pub problems: Vec<Problem>,
    /// Findings that do not prevent loading.
    pub warnings: Vec<Problem>,
}

impl Report {
    /// Whether the document would load.
    pub fn passed(&self) -> bool {
        self.categories.iter().all(|result| result.problems.is_empty())
    }
}

/// Runs all checks on a schema document.
pub fn check_report(bytes: &[u8]) -> Report {
    let findings = Findings::default();
    let is_readable = compile::compile(bytes, &findings).is_some();
    let found = findings.finish();
    let categories = Category::ALL.map(|category| {
        let select = |all: &[Problem]| {
            all.iter().filter(|problem| problem.category == category).cloned().collect()
        };
        CategoryResult {
            category,
            is_checked: is_readable || category == Category::Document,
            problems: select(&found.problems),
            warnings: select(&found.warnings),
        }
    });
    Report { categories: categories.into() }
}
