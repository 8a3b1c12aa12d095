//! The options of a replication rule. They are stored as a list of names, so that a release keeps
//! the options that it does not know.

use coffer_types::Timestamp;
use serde::{Deserialize, Serialize};

pub(super) const AUTHOR: &str = "author=";
const ACLS: &str = "acls";
const FORWARDS_REPLICAS: &str = "forwards-replicas";
const CHECKED: &str = "checked";
const RESTORED_FROM: &str = "restored-from=";
const AWAITS_REVIEW: &str = "awaits-review";

/// What a replication rule does besides its filter, and what the store knows about it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<String>", into = "Vec<String>")]
#[allow(clippy::struct_excessive_bools)] // independent options
pub struct RuleOptions {
    /// Options that the client has set, and that only confirm what always happens.
    pub confirmed: Vec<String>,
    /// Whose permissions it depends on, if any. The engine does not interpret it.
    pub author: Option<String>,
    /// Whether the access data of versions follows.
    pub acls: bool,
    /// Whether versions that came from another store are sent on.
    pub forwards_replicas: bool,
    /// Whether its creator could read all that it covers. Older releases did not check that.
    pub is_checked: bool,
    /// The time of the backup from which the rule was last restored.
    pub restored_from: Option<Timestamp>,
    /// Whether that restore has disabled it, and it was not enabled since.
    pub awaits_review: bool,
}

impl RuleOptions {
    /// Whether the destination may know later changes than one of this time, because the rule was
    /// restored from a backup that has the change.
    pub fn may_be_outdated(&self, changed: Timestamp) -> bool {
        self.restored_from.is_some_and(|backup| changed <= backup)
    }
}

impl From<Vec<String>> for RuleOptions {
    fn from(names: Vec<String>) -> Self {
        let mut options = Self::default();
        for name in names {
            if let Some(author) = name.strip_prefix(AUTHOR) {
                options.author = Some(author.to_owned());
                continue;
            }
            let time = name.strip_prefix(RESTORED_FROM).and_then(|millis| millis.parse().ok());
            match (name.as_str(), time) {
                (ACLS, _) => options.acls = true,
                (FORWARDS_REPLICAS, _) => options.forwards_replicas = true,
                (CHECKED, _) => options.is_checked = true,
                (AWAITS_REVIEW, _) => options.awaits_review = true,
                (_, Some(millis)) => options.restored_from = Some(Timestamp::from_millis(millis)),
                (_, None) => options.confirmed.push(name),
            }
        }
        options
    }
}

impl From<RuleOptions> for Vec<String> {
    fn from(options: RuleOptions) -> Self {
        let flags = [
            (ACLS, options.acls),
            (FORWARDS_REPLICAS, options.forwards_replicas),
            (CHECKED, options.is_checked),
            (AWAITS_REVIEW, options.awaits_review),
        ];
        let flags = flags.into_iter().filter(|(_, is_set)| *is_set).map(|(name, _)| name.into());
        let time = options.restored_from.map(|it| format!("{RESTORED_FROM}{}", it.as_millis()));
        // The previous release keeps it among the confirmed options, and must write the same bytes.
        let author = options.author.map(|it| format!("{AUTHOR}{it}"));
        options.confirmed.into_iter().chain(author).chain(flags).chain(time).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_keep_their_stored_names() {
        let names = [
            "Metrics",
            "author=a",
            "acls",
            "forwards-replicas",
            "checked",
            "awaits-review",
            "restored-from=7",
        ];
        let bytes = crate::encoding::append(&names[..], Vec::new()).unwrap();
        let options = RuleOptions {
            confirmed: vec!["Metrics".to_owned()],
            author: Some("a".to_owned()),
            acls: true,
            forwards_replicas: true,
            is_checked: true,
            restored_from: Some(Timestamp::from_millis(7)),
            awaits_review: true,
        };
        assert_eq!(postcard::from_bytes::<RuleOptions>(&bytes).unwrap(), options);
        assert_eq!(crate::encoding::append(&options, Vec::new()).unwrap(), bytes);
    }
}
