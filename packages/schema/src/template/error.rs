//! Why a template could not be parsed or evaluated.

use crate::value::MAX_DEPTH;

/// A mistake in the text of a template.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TemplateError {
    /// A brace has no partner.
    #[error("the template has an unmatched '{0}'")]
    UnmatchedBrace(char),
    /// The text between braces is not a reference.
    #[error("'{{{0}}}' is not a valid reference")]
    Malformed(String),
    /// `{request.…}` names something other than a header.
    #[error("only headers of the request can be referenced")]
    UnknownRequestMember,
    /// The header carries credentials.
    #[error("the header '{0}' carries credentials and cannot be referenced")]
    SecretHeader(String),
}

impl TemplateError {
    /// What the author of the schema should do.
    pub fn remedy(&self) -> &'static str {
        match self {
            Self::UnmatchedBrace(_) => "Close the reference, or write {{ and }} for literal braces",
            Self::Malformed(_) => {
                "Write {field}, {field?}, {field:0:2}, $variable.member[0] or ${variable}; \
                 write {{ and }} for literal braces"
            }
            Self::UnknownRequestMember => "Write {request.header.NAME}",
            Self::SecretHeader(_) => "Use {principal.sub} to identify the caller",
        }
    }
}

/// Why a template has no value for these bindings.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EvalError {
    /// A reference inside text is null or absent, and is not optional.
    #[error("{reference} has no value")]
    Missing {
        /// The reference as written.
        reference: String,
    },
    /// A value has the wrong type.
    #[error("{reference} is {found}, but {expected} is needed")]
    WrongType {
        /// The reference as written.
        reference: String,
        /// The kind of value that was found.
        found: &'static str,
        /// The kind of value that is needed.
        expected: &'static str,
    },
    /// The result is too large.
    #[error("the value is larger than the limit of {limit} bytes")]
    TooLarge {
        /// The limit in bytes.
        limit: usize,
    },
    /// The result is nested too deeply.
    #[error("the value is nested more than {MAX_DEPTH} levels deep")]
    TooDeep,
    /// A field would add segments to a key.
    #[error("{reference} must not contain '/'")]
    SlashInField {
        /// The reference as written.
        reference: String,
    },
    /// The result is not a valid key.
    #[error("the key {0}")]
    InvalidKey(&'static str),
    /// The result is not a valid URL path.
    #[error("the path {0}")]
    InvalidPath(&'static str),
}
