//! Why the text of a setting or a flag is rejected. Each message says what was expected.

use coffer_cli_common::location::InvalidLocation;
use coffer_storage_engine::drive::placement::PARITY_MAX;
use coffer_types::InvalidBucketName;
use coffer_types::quantity::QuantityError;
use coffer_types::text_file::DecodeError;

/// The levels of `log.level`.
pub(super) const LOG_LEVELS: [&str; 6] = ["off", "error", "warn", "info", "debug", "trace"];

/// An invalid value. Variants about keys never hold the text, which is a secret.
#[derive(Debug, thiserror::Error)]
#[expect(missing_docs, reason = "the message of each variant describes it")]
pub enum ValueError {
    #[error("{text:?} is not {expected}")]
    Unexpected { text: String, expected: &'static str },
    #[error("{text:?} is neither {first} nor {second}")]
    Neither { text: String, first: &'static str, second: &'static str },
    #[error("{text:?} {error}")]
    Quantity { text: String, error: QuantityError },
    #[error("{text:?} is less than {min}")]
    BelowMinimum { text: String, min: usize },
    #[error("{text:?} is more than {max}")]
    AboveMaximum { text: String, max: &'static str },
    #[error("{0:?} is too large")]
    Overflow(String),
    #[error("{0:?} must be greater than 0")]
    Zero(String),
    #[error("{0:?} is less than a day; write days as in 365 d")]
    ShorterThanDay(String),
    #[error("{0:?} is not a number of drives from 1 to {PARITY_MAX}")]
    Parity(String),
    #[error("{0}; or write never")]
    ScrubInterval(Box<Self>),
    #[error("{word:?} is none of {}{}", LOG_LEVELS.join(", "), suggestion(*nearest))]
    LogLevel { word: String, nearest: Option<&'static str> },
    #[error("{text:?}: {error}")]
    LogFilter { text: String, error: tracing_subscriber::filter::ParseError },
    #[error("a store key is 64 hexadecimal digits; make one with: openssl rand -hex 32")]
    StoreKey,
    #[error(
        "the file is neither an intact store.key (copy that as a binary file, not through an \
         editor) nor 64 hexadecimal digits: {0}"
    )]
    StoreKeyFile(DecodeError),
    #[error(transparent)]
    Location(#[from] InvalidLocation),
    #[error(transparent)]
    Bucket(#[from] InvalidBucketName),
    #[error(
        "{text:?} is neither a time of day such as 02:30 nor an interval such as 6 h ({error})"
    )]
    Schedule { text: String, error: Box<Self> },
    #[error("the interval must be between a second and a year")]
    ScheduleRange,
    #[error("expected an http:// or https:// URL without a user name, password or query")]
    ServiceUrl,
    #[error(
        "each entry is USER, USER=POLICY, USER=read:BUCKET[/FOLDER] or USER=write:BUCKET[/FOLDER], \
         with valid names"
    )]
    ProvisionedUser,
}

impl ValueError {
    pub(super) fn unexpected(text: &str, expected: &'static str) -> Self {
        Self::Unexpected { text: text.to_owned(), expected }
    }

    pub(super) fn neither(text: &str, first: &'static str, second: &'static str) -> Self {
        Self::Neither { text: text.to_owned(), first, second }
    }

    pub(super) fn above(text: &str, max: &'static str) -> Self {
        Self::AboveMaximum { text: text.to_owned(), max }
    }
}

fn suggestion(nearest: Option<&str>) -> String {
    nearest.map(|word| format!("; did you mean {word}?")).unwrap_or_default()
}
