//! The limits that every regular expression in a schema shares.
//!
//! The engine never backtracks, so matching is linear in the input. These limits bound the
//! remaining costs: the time to compile a pattern, the memory that it keeps, and the work per byte.

use regex_syntax::hir::{Hir, HirKind};

/// The longest pattern, in bytes.
pub(crate) const MAX_LENGTH: usize = 1024;

/// The size limit of a compiled pattern, and of its cache of states.
pub(crate) const MAX_COMPILED_BYTES: usize = 256 << 10;

/// What to do about a pattern that is rejected.
pub(crate) const REMEDY: &str = "Use a short pattern without look-around or backreferences, and \
                                 ASCII classes such as [a-z0-9] in counted repetitions";

/// What a pattern is assumed to cost if it is not in the syntax of the `regex` crate.
const UNKNOWN_POSITIONS: usize = 4096;

/// The characters and classes of a pattern with its counted repetitions written out. In the worst
/// case, the engine compares each byte of the input with all of them.
pub(crate) fn positions(source: &str) -> usize {
    regex_syntax::parse(source).map_or(UNKNOWN_POSITIONS, |parsed| count(&parsed))
}

fn count(pattern: &Hir) -> usize {
    match pattern.kind() {
        HirKind::Empty | HirKind::Look(_) | HirKind::Class(_) => 1,
        HirKind::Literal(literal) => literal.0.len(),
        HirKind::Capture(group) => count(&group.sub),
        HirKind::Repetition(repetition) => {
            let copies = repetition.max.unwrap_or(repetition.min).max(1);
            count(&repetition.sub).saturating_mul(copies as usize)
        }
        HirKind::Concat(parts) | HirKind::Alternation(parts) => {
            parts.iter().map(count).fold(0, usize::saturating_add)
        }
    }
}
