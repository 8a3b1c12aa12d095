//! Warnings about rules that are valid, but cannot do what they seem to.
//!
//! A key may contain any character, and a bucket's settings may still change. So none of these is
//! an error, and they are derived whenever a status is shown rather than stored.

use coffer_access::acl::Ownership;
use coffer_access::internal::EngineAccess;
use coffer_storage_engine::bucket::{BucketError, BucketInfo, BucketRef, Versioning};
use coffer_storage_engine::feed::{FeedRules, NotificationRule};
use coffer_types::BucketName;

use super::Feeds;
use super::filter::KeyFilter;
use super::names::{Dialect, PACKAGE_PUBLISHED};

/// What a bucket has, as far as its events depend on it.
#[allow(clippy::struct_excessive_bools)] // independent facts
struct Features {
    bucket: BucketInfo,
    has_acls: bool,
    has_lifecycle: bool,
    has_replication: bool,
    has_repository: bool,
}

impl Feeds {
    /// The warnings about `own`, which are some of `all` rules of a bucket. A deleted bucket has none.
    pub fn warnings(&self, bucket: &BucketRef, all: &FeedRules, own: &FeedRules) -> Vec<String> {
        // A failing index raises its own alert.
        let Ok(Some(features)) = self.features(bucket, all) else { return Vec::new() };
        let mut warnings = Vec::new();
        for rule in &own.notifications {
            let found = features.warnings(rule).into_iter();
            warnings.extend(found.map(|text| format!("rule {}: {text}", rule.id)));
        }
        for rule in &own.replication {
            let prefix = rule.filter.prefix.as_deref().unwrap_or_default();
            let found = prefix_warning(bucket.name(), prefix, Dialect::Aws);
            warnings.extend(found.map(|text| format!("rule {}: {text}", rule.id)));
        }
        warnings
    }

    fn features(&self, of: &BucketRef, all: &FeedRules) -> Result<Option<Features>, BucketError> {
        let (bucket, access) = (self.store.bucket(of.name())?, &self.store.access);
        if Some(bucket.id) != of.id() {
            return Ok(None);
        }
        Ok(Some(Features {
            has_acls: access.rules_of(bucket.id).effective_ownership()
                != Ownership::BucketOwnerEnforced,
            has_lifecycle: self.store.engine().lifecycle(of)?.is_some(),
            has_replication: !all.replication.is_empty(),
            has_repository: access.repositories().iter().any(|it| it.bucket == bucket.name),
            bucket,
        }))
    }
}

impl Features {
    fn warnings(&self, rule: &NotificationRule) -> Vec<String> {
        let KeyFilter { dialect, prefix, suffix } = KeyFilter::of(rule);
        let mut warnings = Vec::from_iter(prefix_warning(&self.bucket.name, prefix, dialect));
        warnings.extend(suffix_warning(suffix, dialect));
        for event in &rule.events {
            if let Some(lack) = self.lack(event) {
                warnings.push(format!("the event {event} is not raised while the bucket {lack}"));
            }
        }
        warnings
    }

    /// What keeps the bucket from raising an event, or any event of a group.
    fn lack(&self, event: &str) -> Option<&'static str> {
        let lacks = [
            ("DeleteMarkerCreated", self.bucket.versioning != Versioning::Off, "has no versioning"),
            ("Retention", self.bucket.lock.is_some(), "has no object lock"),
            ("LegalHold", self.bucket.lock.is_some(), "has no object lock"),
            ("ObjectAcl", self.has_acls, "has ACLs disabled"),
            ("LifecycleExpiration", self.has_lifecycle, "has no lifecycle rule"),
            ("s3:Replication", self.has_replication, "has no replication rule"),
            (PACKAGE_PUBLISHED, self.has_repository, "holds no package repository"),
        ];
        lacks
            .into_iter()
            .find_map(|(name, has, lack)| (!has && event.contains(name)).then_some(lack))
    }
}

/// A warning about a prefix that selects keys of this bucket, with what it matches.
pub fn prefix_warning(bucket: &BucketName, prefix: &str, dialect: Dialect) -> Option<String> {
    let cause = if prefix.contains("://") || prefix.starts_with("arn:") {
        "a prefix is the start of a key, not a URL or an ARN"
    } else if prefix.starts_with('/') || prefix.starts_with("./") {
        "keys do not usually begin with / or ./"
    } else if prefix.strip_prefix(bucket.as_str()).is_some_and(|rest| rest.starts_with('/')) {
        "the bucket's name is not part of a key"
    } else {
        misleading_syntax(prefix, dialect)?
    };
    Some(if has_optional_rest(prefix, dialect) {
        format!("the prefix {prefix:?} matches more than it seems to: {cause}")
    } else {
        let example = format!("{}example", example(prefix, dialect));
        format!("the prefix {prefix:?} matches only keys such as {example:?}: {cause}")
    })
}

fn suffix_warning(suffix: &str, dialect: Dialect) -> Option<String> {
    // The pattern has a `*` in front of the suffix.
    if has_optional_rest(&format!("*{suffix}"), dialect) {
        return Some(format!(
            "the suffix {suffix:?} matches more than it seems to: {OPTIONAL_REST}"
        ));
    }
    let cause = misleading_syntax(suffix, dialect)?;
    let example = format!("example{}", example(suffix, dialect));
    Some(format!("the suffix {suffix:?} matches only keys such as {example:?}: {cause}"))
}

const OPTIONAL_REST: &str = "as in MinIO, a ? right after a * or at the start of a suffix matches \
                             the end of any key, and the rest is then ignored";

fn has_optional_rest(pattern: &str, dialect: Dialect) -> bool {
    dialect == Dialect::Minio && pattern.contains("*?")
}

fn example(text: &str, dialect: Dialect) -> String {
    if dialect == Dialect::Minio { text.replace(['*', '?'], "x") } else { text.to_owned() }
}

fn misleading_syntax(text: &str, dialect: Dialect) -> Option<&'static str> {
    let encloses = |open, close| text.split_once(open).is_some_and(|(_, it)| it.contains(close));
    let is_regex = text.starts_with('^')
        || text.starts_with(".*")
        || text.ends_with('$')
        || text.ends_with("/.*")
        || text.contains(['\\', '|'])
        || text.contains(".+")
        || encloses('[', ']');
    let is_escape = |rest: &str| rest.bytes().take(2).filter(u8::is_ascii_hexdigit).count() == 2;
    let starts_variable = |c: char| c.is_ascii_alphabetic() || ['_', '{', '('].contains(&c);
    let has_variable = text.split('$').skip(1).any(|rest| rest.starts_with(starts_variable));
    let causes = [
        (has_optional_rest(text, dialect), OPTIONAL_REST),
        (is_regex, "it is not a regular expression"),
        (dialect == Dialect::Aws && text.contains(['*', '?']), "* and ? are not wildcards here"),
        (has_variable, "it has a variable that was not replaced"),
        (text.contains("//"), "it has //, where a folder name seems to be missing"),
        (text.split('/').any(|folder| folder == ".."), ".. has no special meaning in a key"),
        (encloses('{', '}'), "braces are neither a list nor a placeholder"),
        (text.contains([',', ';']), "it is one value, not a list"),
        (text.contains('+') || text.split('%').skip(1).any(is_escape), "it is not URL-decoded"),
        (text.trim() != text, "the white space at its start or end counts"),
        (text.starts_with(['"', '\'']) && text.ends_with(['"', '\'']), "its quotes count"),
    ];
    causes.into_iter().find_map(|(applies, cause)| applies.then_some(cause))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_prefix(prefix: &str, dialect: Dialect) -> String {
        let bucket = BucketName::parse("photos").expect("valid");
        prefix_warning(&bucket, prefix, dialect).unwrap_or_default()
    }

    #[test]
    fn a_misleading_prefix_is_explained() {
        for (prefix, cause) in [
            ("in/*", "not wildcards"),
            ("202?/", "not wildcards"),
            ("^in/", "regular expression"),
            ("in/.*", "regular expression"),
            ("in/[0-9]", "regular expression"),
            ("in\\new", "regular expression"),
            ("$TENANT/", "variable"),
            ("logs//", "seems to be missing"),
            ("../in/", "no special meaning"),
            ("{a,b}/", "braces"),
            ("a/,b/", "not a list"),
            ("/in/", "begin with /"),
            ("./in/", "begin with /"),
            ("photos/in/", "bucket's name"),
            ("s3://photos/in/", "not a URL"),
            ("arn:aws:s3:::photos/in/", "not a URL"),
            ("in%2F", "URL-decoded"),
            ("my+files/", "URL-decoded"),
            ("in/\u{a0}", "white space"),
            (" in/", "white space"),
            ("'in/'", "quotes"),
        ] {
            assert!(of_prefix(prefix, Dialect::Aws).contains(cause), "{prefix}");
        }
        assert!(of_prefix("in/*", Dialect::Aws).contains(r#"such as "in/*example""#));
        assert!(of_prefix("/*/in/", Dialect::Minio).contains(r#"such as "/x/in/example""#));
    }

    #[test]
    fn ordinary_filters_have_no_warning() {
        for text in ["", "in/", "photos-2027/", "my files/", "100%/", "year=2027/", ".tar.gz"] {
            assert_eq!(of_prefix(text, Dialect::Aws), "");
            assert_eq!(suffix_warning(text, Dialect::Aws), None);
        }
        assert_eq!(of_prefix("*/202?/*", Dialect::Minio), "");
        assert_eq!(suffix_warning("*.json", Dialect::Minio), None);
    }

    #[test]
    fn a_misleading_suffix_is_explained() {
        for (suffix, dialect, text) in [
            ("*.json", Dialect::Aws, r#"such as "example*.json""#),
            (r"\.json$", Dialect::Minio, "regular expression"),
            (".jpg,.png", Dialect::Minio, "not a list"),
            (".jpg ", Dialect::Aws, "white space"),
            ("?.json", Dialect::Minio, "matches more"),
        ] {
            assert!(
                suffix_warning(suffix, dialect).is_some_and(|it| it.contains(text)),
                "{suffix}"
            );
        }
    }
}
