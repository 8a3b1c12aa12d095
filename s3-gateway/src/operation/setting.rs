//! Settings that cannot be changed here, as the table of operations names them. How each is
//! answered is in [`crate::settings`].

use coffer_access::action::BucketSetting;

use crate::error::Code;

/// A setting that cannot be changed, and what one operation answers about it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Setting {
    /// What the sender must be allowed to do.
    pub(crate) action: BucketSetting,
    /// The query parameter that names the setting.
    pub(crate) parameter: &'static str,
    /// What is answered.
    pub(crate) answer: Answer,
}

/// The answer about a setting that cannot be changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    /// A document that is always the same.
    Says {
        /// What it says, for the documentation.
        words: &'static str,
        /// Its root element.
        root: &'static str,
        /// What is in it.
        content: &'static str,
    },
    /// There is no such setting.
    Missing(Code),
    /// A delete that succeeds and changes nothing, because there is no such setting.
    NothingLeft,
    /// A write that is accepted if it requests what is the case anyway, and refused otherwise.
    Holds {
        /// What is the case, for the documentation.
        words: &'static str,
        /// The elements that the request may contain. It is refused if it has others, because the
        /// library would ignore them.
        elements: &'static [&'static str],
    },
}

/// Settings of which a bucket can have many, each with an id. Even deleting one that does not exist
/// is an error (measured: floci-io/floci#2382, floci-io/floci#3213).
pub(crate) const NO_SUCH_CONFIGURATION: Answer = Answer::Missing(Code::NoSuchConfiguration);
/// No bucket has metadata tables.
pub(crate) const NO_METADATA_TABLE: Answer = Answer::Missing(Code::MetadataConfigurationNotFound);
