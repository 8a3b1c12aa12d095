//! The limits that every regular expression in a schema shares.
//!
//! The engine never backtracks, so matching is linear in the input. These limits bound the
//! remaining costs: the time to compile a pattern, and the memory that it keeps.

/// The longest pattern, in bytes.
pub(crate) const MAX_LENGTH: usize = 1024;

/// The size limit of a compiled pattern, and of its cache of states.
pub(crate) const MAX_COMPILED_BYTES: usize = 256 << 10;

/// What to do about a pattern that is rejected.
pub(crate) const REMEDY: &str = "Use a short pattern without look-around or backreferences, and \
                                 ASCII classes such as [a-z0-9] in counted repetitions";
