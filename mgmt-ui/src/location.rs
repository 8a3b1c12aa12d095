//! Reads a place in a bucket from what people type or paste.

use coffer_types::BucketName;

use crate::text;

/// Whether a location names a folder, or may name an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Expected {
    /// The path gets a final slash, so that `reports` does not include `reports-old/`.
    Folder,
    /// The end of the path stays as it is.
    Key,
}

/// A bucket, and a key or a prefix in it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Location {
    pub(crate) bucket: BucketName,
    /// Empty for the whole bucket.
    pub(crate) path: String,
}

impl Location {
    /// `s3://BUCKET/PATH` and an ARN name their bucket. Other text is a path in `within`, or
    /// `BUCKET/PATH` if that is `None`.
    pub(crate) fn parse(
        typed: &str,
        within: Option<&BucketName>,
        expected: Expected,
    ) -> Result<Self, String> {
        let typed = typed.trim();
        let absolute = ["s3://", "s3a://", "arn:aws:s3:::"].iter().find_map(|scheme| {
            let (start, rest) = typed.split_at_checked(scheme.len())?;
            start.eq_ignore_ascii_case(scheme).then_some(rest)
        });
        if absolute.is_none() && typed.split('/').next().is_some_and(|it| it.ends_with(':')) {
            return Err(text::location_has_scheme());
        }
        let rest = absolute.unwrap_or(typed).trim_start_matches('/');
        let (bucket, path) = if let (None, Some(bucket)) = (absolute, within) {
            (bucket.clone(), rest)
        } else {
            let (name, path) = rest.split_once('/').unwrap_or((rest, ""));
            (BucketName::parse(name).map_err(|error| error.to_string())?, path)
        };
        // S3 has no relative paths, and browsers cannot address such keys.
        if path.split('/').any(|part| matches!(part, "." | "..")) {
            return Err(text::location_has_dots());
        }
        let lacks_slash = expected == Expected::Folder && !path.is_empty() && !path.ends_with('/');
        Ok(Self { bucket, path: format!("{path}{}", if lacks_slash { "/" } else { "" }) })
    }
}

impl std::fmt::Display for Location {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "s3://{}/{}", self.bucket, self.path)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pasted_forms_name_the_same_folder() {
        let here = BucketName::parse("here").unwrap();
        let read = |typed| Location::parse(typed, Some(&here), Expected::Folder);
        for typed in ["archive", "/archive", " archive ", "archive/", "S3://here/archive"] {
            assert_eq!(read(typed).unwrap().to_string(), "s3://here/archive/", "{typed}");
        }
        assert_eq!(read("s3://dest/x/").unwrap().to_string(), "s3://dest/x/");
        assert_eq!(read("/").unwrap().to_string(), "s3://here/");
        for typed in ["../up", "a/./b", "https://host/here/a", "s3://", "s3://A_b/x"] {
            assert!(read(typed).is_err(), "{typed}");
        }
    }

    #[test]
    fn without_a_bucket_the_text_begins_with_one() {
        for typed in ["/dest/a b", "dest/a b", "s3://dest/a b", "arn:aws:s3:::dest/a b"] {
            let read = Location::parse(typed, None, Expected::Key).unwrap();
            assert_eq!(read.to_string(), "s3://dest/a b", "{typed}");
        }
    }
}
