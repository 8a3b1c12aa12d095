//! What an endpoint is. [`crate::table`] lists them all.
//!
//! An endpoint is the type of its request. Its fields are the body of a POST or PUT, and the query
//! of a GET or DELETE; a type without fields sends neither.
//!
//! Invariants: no two lines have the same method and path; a path has at most one placeholder, and
//! its value has only characters that are not encoded in paths.

use coffer_types::{
    AccessKeyId, BucketName, GroupName, PolicyName, RepositoryName, SessionId, TargetName, UserName,
};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::{
    ApplyEventBatch, BATCH_BODY_MAX, BODY_MAX, CheckConnection, CheckSchema, CreateRepository,
    DOCUMENT_BODY_MAX, ImportMinioIam, LoadSchema, Me, MergeSchemaTemplate, PROBE_SIZES,
    PreviewLifecycle, RULES_BODY_MAX, SetBucketTags, SetCors, SetLifecycle, SetWebsite,
};

/// What all paths of the API begin with.
pub const ROOT: &str = "/api/";

/// The HTTP method of an endpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Method {
    /// Reads.
    Get,
    /// Creates, or does something.
    Post,
    /// Replaces.
    Put,
    /// Removes.
    Delete,
}

impl Method {
    /// The method as written in a request.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Get => "GET",
            Self::Post => "POST",
            Self::Put => "PUT",
            Self::Delete => "DELETE",
        }
    }

    /// Whether the fields of a request are its body, and not its query.
    pub const fn has_body(self) -> bool {
        matches!(self, Self::Post | Self::Put)
    }
}

/// Who may call an endpoint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum Needs {
    /// Anybody: it is for signing in.
    Nothing,
    /// Whoever is signed in, or signs the request.
    Sender,
    /// Whoever may do this, by its name in policies.
    Action(&'static str),
}

impl Me {
    /// Whether a call that needs this may succeed, so that it is worth offering.
    pub fn meets(&self, needs: Needs) -> bool {
        match needs {
            Needs::Action(action) => self.may.iter().any(|may| may == action),
            Needs::Nothing | Needs::Sender => true,
        }
    }
}

/// One line of the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Line {
    /// The name of its type.
    pub name: &'static str,
    /// Its method.
    pub method: Method,
    /// Its path, with a placeholder such as `{bucket}`.
    pub path: &'static str,
    /// The status of a success.
    pub status: u16,
    /// Who may call it.
    pub needs: Needs,
    /// What it does.
    pub about: &'static str,
}

impl Line {
    /// The most bytes that the body of a request may have.
    pub fn body_max(&self) -> usize {
        let with_rules = [
            SetLifecycle::LINE,
            PreviewLifecycle::LINE,
            SetCors::LINE,
            SetWebsite::LINE,
            SetBucketTags::LINE,
        ];
        let with_documents = [
            CreateRepository::LINE,
            LoadSchema::LINE,
            CheckSchema::LINE,
            MergeSchemaTemplate::LINE,
            ImportMinioIam::LINE,
        ];
        if with_rules.contains(self) {
            RULES_BODY_MAX
        } else if with_documents.contains(self) {
            DOCUMENT_BODY_MAX
        } else if *self == ApplyEventBatch::LINE {
            BATCH_BODY_MAX
        } else if *self == CheckConnection::LINE {
            PROBE_SIZES[0]
        } else {
            BODY_MAX
        }
    }
}

/// An endpoint: the type of its request.
pub trait Endpoint: Serialize + DeserializeOwned + Send + 'static {
    /// Its line in the table.
    const LINE: Line;
    /// What the placeholder in its path stands for; `()` without one.
    type At: At;
    /// The body of a success; `()` for none.
    type Answer: Serialize + DeserializeOwned + Send + 'static;
}

/// The value of a placeholder.
pub trait At: Sized + Send + 'static {
    /// The kind of the problem if it does not parse.
    const INVALID: &'static str;
    /// As it stands in a path.
    fn in_path(&self) -> &str;
    /// From a path; an error says what is wrong.
    fn from_path(text: &str) -> Result<Self, String>;
}

impl At for () {
    const INVALID: &'static str = "invalid-path";

    fn in_path(&self) -> &'static str {
        ""
    }

    fn from_path(_text: &str) -> Result<Self, String> {
        Ok(())
    }
}

impl At for AccessKeyId {
    const INVALID: &'static str = "invalid-access-key";

    fn in_path(&self) -> &str {
        self.as_str()
    }

    /// The error does not quote the text, which is most likely a whole token.
    fn from_path(text: &str) -> Result<Self, String> {
        Self::parse(text).map_err(|_| {
            "an ID has 1 to 128 printable ASCII characters: take it from the list of keys or tokens".to_owned()
        })
    }
}

/// Implements [`At`] for names and ids: the kind of the problem if one does not parse.
macro_rules! placeholders {
    ($($name:ident: $invalid:literal;)+) => {
        $(impl At for $name {
            const INVALID: &'static str = $invalid;

            fn in_path(&self) -> &str {
                self.as_str()
            }

            fn from_path(text: &str) -> Result<Self, String> {
                Self::parse(text).map_err(|error| error.to_string())
            }
        })+
    };
}

placeholders! {
    BucketName: "invalid-bucket-name";
    GroupName: "invalid-group-name";
    PolicyName: "invalid-policy-name";
    RepositoryName: "invalid-repository-name";
    SessionId: "invalid-session-id";
    TargetName: "invalid-target-name";
    UserName: "invalid-user-name";
}

/// Whether values of a type have anything to send.
pub const fn has_fields<T>() -> bool {
    size_of::<T>() > 0
}

/// The path of a request, with its query.
pub fn target<E: Endpoint>(at: &E::At, request: &E) -> String {
    let (before, rest) = E::LINE.path.split_once('{').unwrap_or((E::LINE.path, ""));
    let (_, after) = rest.split_once('}').unwrap_or_default();
    let path = format!("{before}{}{after}", at.in_path());
    if E::LINE.method.has_body() || !has_fields::<E>() {
        return path;
    }
    let query = serde_urlencoded::to_string(request).expect("queries have flat fields");
    if query.is_empty() { path } else { format!("{path}?{query}") }
}

/// The body of a request; empty if it has none.
pub fn body<E: Endpoint>(request: &E) -> Vec<u8> {
    if E::LINE.method.has_body() && has_fields::<E>() {
        serde_json::to_vec(request).expect("plain fields always become JSON")
    } else {
        Vec::new()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::{CreateBucket, ENDPOINTS, EmptyBucket, GetMe, ListSweeps, SignIn};

    #[test]
    fn every_line_has_its_own_method_and_a_path_that_needs_no_encoding() {
        let mut taken = BTreeSet::new();
        for line in ENDPOINTS {
            assert!(taken.insert((line.method.as_str(), line.path)), "{line:?}");
            assert!(line.path.starts_with(ROOT), "{line:?}");
            assert!(line.path.matches('{').count() <= 1, "{line:?}");
            let plain = |c: char| c.is_ascii_alphanumeric() || "/-{}".contains(c);
            assert!(line.path.chars().all(plain), "{line:?}");
        }
    }

    #[test]
    fn a_request_becomes_a_path_and_a_body() {
        let bucket = BucketName::parse("photos.2026").expect("valid");
        assert_eq!(target(&bucket, &ListSweeps {}), "/api/v1/buckets/photos.2026/sweeps");
        assert_eq!(body(&ListSweeps {}), b"");
        let empty = EmptyBucket { prefix: "a/".to_owned(), up_to: None };
        assert_eq!(target(&bucket, &empty), "/api/v1/buckets/photos.2026/empty");
        assert_eq!(body(&empty), br#"{"prefix":"a/","up_to":null}"#);
        assert_eq!(target(&(), &GetMe {}), "/api/v1/me");
    }

    #[test]
    fn the_table_as_json_says_who_may() {
        let line = serde_json::to_value(CreateBucket::LINE).expect("plain fields");
        assert_eq!(line["method"], "POST");
        assert_eq!(line["needs"]["action"], "s3:CreateBucket");
        let line = serde_json::to_value(SignIn::LINE).expect("plain fields");
        assert_eq!(line["needs"], "nothing");
    }
}
