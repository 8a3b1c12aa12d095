//! Tags, access data and locks of versions.

pub use crate::model::{
    Attributes, DefaultRetention, InvalidTags, LegalHold, LockConfiguration, Retention,
    RetentionMode, RetentionPeriod, Tag, Tags,
};
