//! The table of simple settings, and their part of the `bucket_rules` record: one postcard option
//! for each setting that the record's version has, in the order of the table.

use std::sync::Arc;

use coffer_storage_engine::attributes::Tags;

use super::{SettingField, SimpleSetting};

/// Declares the settings: the name in audit entries, the type, and the first record version that
/// has it.
macro_rules! simple_settings {
    ($($name:ident: $setting:ty, $version:literal;)+) => {
        /// The simple settings of one bucket.
        #[derive(Clone, Debug, PartialEq)]
        pub struct SimpleSettings {
            $($name: Option<Arc<$setting>>,)+
        }

        $(impl SettingField for $setting {
            fn get(settings: &SimpleSettings) -> Option<&Arc<Self>> {
                settings.$name.as_ref()
            }

            fn set(settings: &mut SimpleSettings, value: Option<Self>) {
                settings.$name = value.filter(|value| !value.is_unset()).map(Arc::new);
            }
        })+

        impl SimpleSettings {
            pub(crate) const NONE: Self = Self { $($name: None,)+ };
            pub const NAMES: &[&str] = &[$(stringify!($name),)+];
            /// The record version that has all settings.
            pub(crate) const NEWEST_VERSION: u8 = *[$($version,)+].last().expect("not empty");

            /// The names and audit values of those that are set.
            pub(crate) fn audit_values(&self) -> impl Iterator<Item = (&'static str, String)> {
                [$(self.$name.as_ref().map(|value| (stringify!($name), value.audit_value())),)+]
                    .into_iter()
                    .flatten()
            }

            /// Whether one of them is set, and differs from its value in `before`.
            pub fn adds_to(&self, before: &Self) -> bool {
                $((self.$name.is_some() && self.$name != before.$name))||+
            }


            pub(crate) fn encode(&self) -> Result<Vec<u8>, coffer_storage_engine::encoding::EncodeError> {
                let mut bytes = Vec::new();
                $(bytes = coffer_storage_engine::encoding::append(&self.$name.as_deref(), bytes)?;)+
                Ok(bytes)
            }

            /// Advances `bytes` past the settings.
            pub(crate) fn decode(version: u8, bytes: &mut &[u8]) -> Result<Self, coffer_storage_engine::encoding::DecodeError> {
                let mut settings = Self::NONE;
                $(if version >= $version {
                    let (value, rest) = postcard::take_from_bytes::<Option<$setting>>(bytes)?;
                    (settings.$name, *bytes) = (value.map(Arc::new), rest);
                })+
                Ok(settings)
            }
        }
    };
}

// The order is on disk. Append a new setting with the next version.
simple_settings! {
    tags: Tags, 2;
    cors: super::cors::Cors, 2;
    website: super::website::Website, 2;
    logging: super::reports::Logging, 3;
    inventories: super::reports::Inventories, 3;
}
