//! How an error is written: RFC 9457, `application/problem+json`.

use serde::{Deserialize, Serialize};

/// The content type of the body.
pub const PROBLEM_TYPE: &str = "application/problem+json";

/// What the kind of each problem begins with.
pub const PROBLEM_KIND: &str = "urn:coffer:problem:";
/// The kind of problem of creating a bucket that the account has already.
pub const ALREADY_YOURS: &str = "already-yours";

/// An error response (RFC 9457).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "camelCase")]
pub struct Problem {
    /// The class of the error: `urn:coffer:problem:` and a name that never changes.
    #[serde(rename = "type")]
    pub kind: String,
    /// The specific error, for programs, such as `BucketNotEmpty`. Several codes can share one
    /// `type`.
    pub code: String,
    /// A short summary, the same for every error with this code.
    pub title: String,
    /// The HTTP status code.
    pub status: u16,
    /// What went wrong with this request, and what to do about it.
    pub detail: String,
    /// The id of the request, as in the server's log.
    pub request_id: String,
    /// What to do, if `detail` does not say it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hint: Option<String>,
    /// The path of the field that is wrong, as `name` or `rules[2].prefix`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub field: Option<String>,
}

impl Problem {
    /// Whether it is of this kind.
    pub fn is(&self, kind: &str) -> bool {
        self.kind.strip_prefix(PROBLEM_KIND) == Some(kind)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_problem_has_the_names_of_the_standard() {
        let problem = Problem {
            kind: "urn:coffer:problem:no-such-bucket".to_owned(),
            code: "NoSuchBucket".to_owned(),
            title: "Bucket not found".to_owned(),
            status: 404,
            detail: "there is no bucket photos".to_owned(),
            request_id: "0123456789ABCDEF".to_owned(),
            hint: None,
            field: None,
        };
        let json = serde_json::to_value(&problem).expect("plain fields");
        let names: Vec<&String> = json.as_object().expect("an object").keys().collect();
        assert_eq!(names, ["code", "detail", "requestId", "status", "title", "type"]);
        assert_eq!(serde_json::from_value::<Problem>(json).expect("read"), problem);
        assert!(problem.is("no-such-bucket") && !problem.is("bucket"));
        let problem = Problem { field: Some("name".to_owned()), ..problem };
        let json = serde_json::to_value(&problem).expect("plain fields");
        assert_eq!(json["field"], "name");
    }
}
