//! Which requests are refused because they request something that is not supported.

use hyper::header::HeaderName;

use super::*;
use crate::operation::Support::{Bytes, Document, Subresource};
use crate::operation::position;

fn ask(operation: &str, header: (&'static str, &'static str), query: &str) -> Option<Code> {
    let mut headers = HeaderMap::new();
    let value = HeaderValue::from_static(header.1);
    headers.insert(HeaderName::from_static(header.0), value);
    let operation = position(operation).expect("known");
    check(operation, &headers, Some(query), false).err().map(|failure| failure.code)
}

#[test]
fn wishes_that_are_not_built_are_refused_and_the_others_are_not() {
    let refused = [
        ("x-amz-server-side-encryption-other", "x"),
        ("x-amz-object-lock-other", "x"),
        ("x-amz-grant-other", "id=1"),
        ("x-amz-storage-class", "GLACIER"),
        ("x-amz-write-offset-bytes", "1"),
    ];
    for header in refused {
        assert_eq!(ask("PutObject", header, ""), Some(Code::NotImplemented), "{header:?}");
    }
    let fine = [
        ("x-amz-acl", "private"),
        ("x-amz-acl", "bucket-owner-full-control"),
        ("x-amz-storage-class", "STANDARD"),
        ("x-amz-storage-class", "GLACIER_IR"),
        ("x-amz-meta-server-side-encryption", "AES256"),
        ("x-amz-bypass-governance-retention", "true"),
        ("x-amz-request-payer", "requester"),
        ("x-amz-checksum-crc32", "AAAAAA=="),
        ("x-amz-bucket-object-lock-enabled", "False"),
        ("x-amz-tagging", ""),
    ];
    for header in fine {
        assert_eq!(ask("PutObject", header, ""), None, "{header:?}");
    }
    let token = ("x-amz-security-token", "t");
    assert_eq!(ask("GetObject", token, ""), None);
}

#[test]
fn unknown_subresources_do_not_turn_into_something_else() {
    let header = ("x-amz-date", "d");
    assert_eq!(ask("DeleteBucket", header, "shiny"), Some(Code::NotImplemented));
    assert_eq!(ask("CreateBucket", header, "location"), Some(Code::NotImplemented));
    assert_eq!(ask("DeleteObject", header, "tagged=1"), Some(Code::NotImplemented));
    assert_eq!(ask("PutObject", header, "versionId=x"), Some(Code::NotImplemented));
    assert_eq!(ask("DeleteObject", header, "versionId=x&x-id=DeleteObject"), None);
    assert_eq!(ask("PutBucketVersioning", header, "versioning"), None);
    assert_eq!(ask("PutBucketVersioning", header, "versioning="), None);
    assert_eq!(ask("PutObject", header, "X-Amz-Signature=1&x-id=PutObject"), None);
    assert_eq!(ask("PutObject", header, "é"), Some(Code::NotImplemented));
    assert_eq!(ask("GetObject", header, "anything=1"), None);
    let token = "X-Amz-Security-Token=t";
    assert_eq!(ask("GetObject", header, token), None);
    assert_eq!(ask("PutBucketPolicy", header, "policy"), None);
    assert_eq!(ask("PutBucketAcl", header, "acl&x-id=PutBucketAcl"), None);
    assert_eq!(ask("PutBucketAcl", header, "acl&policy"), Some(Code::NotImplemented));
    assert_eq!(ask("DeleteObjectTagging", header, "tagging&versionId=x"), None);
    let versioned = "tagging&versionId=x";
    assert_eq!(ask("DeleteBucketTagging", header, versioned), Some(Code::NotImplemented));
}

#[test]
fn parameters_that_did_not_become_headers_are_not_ignored() {
    let header = ("x-amz-date", "d");
    for query in ["X-Amz-Server-Side-Encryption=AES256", "x-amz-tagging=a", "x-amz-acl=public-read"]
    {
        assert_eq!(ask("PutObject", header, query), Some(Code::InvalidArgument), "{query}");
    }
    assert_eq!(ask("PutObject", header, "x-amz-acl=private"), None);
}

#[test]
fn uploads_that_are_presigned_pass_over_parameters_of_somebodys_own() {
    let ask = |operation: &str, query: &str| {
        let operation = position(operation).expect("known");
        check(operation, &HeaderMap::new(), Some(query), true).err().map(|failure| failure.code)
    };
    assert_eq!(ask("PutObject", "utm_source=mail"), None);
    assert_eq!(ask("UploadPart", "partNumber=1&uploadId=1&utm_source=mail"), None);
    assert_eq!(ask("PutObject", "shiny"), Some(Code::NotImplemented));
    assert_eq!(ask("PutObject", "shiny="), Some(Code::NotImplemented));
    assert_eq!(ask("PutObject", "uploadId=1"), Some(Code::NotImplemented));
    assert_eq!(ask("DeleteObject", "utm_source=mail"), Some(Code::NotImplemented));
}

/// What happens with a header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fate {
    /// The operation does what it says, or checks it.
    Obeyed,
    /// It requests what is the case anyway, whatever its value.
    Harmless,
    /// 501 with this value.
    Refused(&'static str),
    /// 501 with the first value, fine with the second.
    Partly(&'static str, &'static str),
    /// These operations read it, and all others reject it.
    ReadBy(&'static [&'static [&'static str]]),
}

const NEW_OBJECTS: &[&str] = &["CopyObject", "CreateMultipartUpload", "PostObject", "PutObject"];
const ACL_WRITES: &[&str] = &["CreateBucket", "PutBucketAcl", "PutObjectAcl"];
const COPIES: &[&str] = &["CopyObject", "UploadPartCopy"];
const PARTS: &[&str] = &["CompleteMultipartUpload", "UploadPart", "UploadPartCopy"];
const READS: &[&str] = &["GetObject", "GetObjectAttributes", "HeadObject", "ListParts"];

/// All request headers of the pages of the API reference, in order of names; those of conditional
/// requests and of encryption are on many of them.
const OF_OBJECTS: [(&str, Fate); 47] = {
    use Fate::{Harmless, Obeyed, Partly, ReadBy, Refused};
    [
        ("cache-control", Obeyed),
        ("content-disposition", Obeyed),
        ("content-encoding", Obeyed),
        ("content-language", Obeyed),
        ("content-length", Obeyed),
        ("content-md5", Obeyed),
        ("content-type", Obeyed),
        ("expires", Obeyed),
        ("if-match", Obeyed),
        ("if-none-match", Obeyed),
        ("x-amz-acl", ReadBy(&[NEW_OBJECTS, ACL_WRITES])),
        ("x-amz-bypass-governance-retention", Obeyed),
        ("x-amz-checksum-algorithm", Obeyed),
        ("x-amz-checksum-crc32", Obeyed),
        ("x-amz-checksum-crc32c", Obeyed),
        ("x-amz-checksum-crc64nvme", Obeyed),
        ("x-amz-checksum-md5", Obeyed),
        ("x-amz-checksum-mode", Obeyed),
        ("x-amz-checksum-sha1", Obeyed),
        ("x-amz-checksum-sha256", Obeyed),
        ("x-amz-checksum-sha512", Obeyed),
        ("x-amz-checksum-xxhash128", Obeyed),
        ("x-amz-checksum-xxhash3", Obeyed),
        ("x-amz-checksum-xxhash64", Obeyed),
        ("x-amz-copy-source-server-side-encryption-customer-algorithm", ReadBy(&[COPIES])),
        ("x-amz-copy-source-server-side-encryption-customer-key", ReadBy(&[COPIES])),
        ("x-amz-expected-bucket-owner", Obeyed),
        ("x-amz-grant-full-control", ReadBy(&[NEW_OBJECTS, ACL_WRITES])),
        ("x-amz-grant-read", ReadBy(&[NEW_OBJECTS, ACL_WRITES])),
        ("x-amz-grant-read-acp", ReadBy(&[NEW_OBJECTS, ACL_WRITES])),
        ("x-amz-grant-write-acp", ReadBy(&[NEW_OBJECTS, ACL_WRITES])),
        ("x-amz-meta-anything", Obeyed),
        ("x-amz-mfa", Refused("serial 123456")),
        ("x-amz-object-annotation-directive", Harmless),
        ("x-amz-object-lock-legal-hold", ReadBy(&[NEW_OBJECTS])),
        ("x-amz-object-lock-mode", ReadBy(&[NEW_OBJECTS])),
        ("x-amz-object-lock-retain-until-date", ReadBy(&[NEW_OBJECTS])),
        ("x-amz-request-payer", Harmless),
        ("x-amz-server-side-encryption", ReadBy(&[NEW_OBJECTS, PARTS])),
        ("x-amz-server-side-encryption-context", ReadBy(&[NEW_OBJECTS, PARTS])),
        ("x-amz-server-side-encryption-customer-key", ReadBy(&[NEW_OBJECTS, PARTS, READS])),
        ("x-amz-storage-class", Partly("GLACIER", "STANDARD")),
        ("x-amz-tagging", ReadBy(&[NEW_OBJECTS])),
        ("x-amz-tagging-directive", Obeyed),
        ("x-amz-trailer", Obeyed),
        ("x-amz-website-redirect-location", Obeyed),
        ("x-amz-write-offset-bytes", Refused("1")),
    ]
};

/// The headers are from these pages: `PutObject`, `CopyObject`, `CreateMultipartUpload`,
/// `UploadPart`, `GetObject`, `HeadObject`, `CompleteMultipartUpload` and `DeleteObject`. A header
/// that requests something unsupported is refused for every operation, even if the page of the
/// operation does not list it.
#[test]
fn every_header_of_the_reference_is_obeyed_or_harmless_or_refused() {
    assert!(OF_OBJECTS.is_sorted_by(|a, b| a.0 < b.0));
    for operation in
        OPERATIONS.iter().filter(|it| matches!(it.support, Document | Subresource(_) | Bytes))
    {
        for (name, fate) in OF_OBJECTS {
            let if_none_match = name == "if-none-match" && operation.name == "DeleteObject";
            let (refused, fine) = match fate {
                _ if if_none_match => (Some("*"), None),
                Fate::Obeyed | Fate::Harmless => (None, Some("x")),
                Fate::Refused(value) => (Some(value), None),
                Fate::Partly(refused, fine) => (Some(refused), Some(fine)),
                Fate::ReadBy(readers) if readers.concat().contains(&operation.name) => {
                    (None, Some("x"))
                }
                Fate::ReadBy(_) => {
                    let told = ask(operation.name, (name, "x"), "");
                    assert_eq!(told, Some(Code::InvalidArgument), "{} {name}", operation.name);
                    continue;
                }
            };
            if let Some(value) = refused {
                let told = ask(operation.name, (name, value), "");
                assert_eq!(told, Some(Code::NotImplemented), "{} {name}: {value}", operation.name);
            }
            if let Some(value) = fine {
                let told = ask(operation.name, (name, value), "");
                assert_eq!(told, None, "{} {name}: {value}", operation.name);
            }
        }
    }
}

#[test]
fn writes_do_not_pass_over_conditions_of_http_that_they_do_not_know() {
    let date = "Fri, 01 Jan 2100 00:00:00 GMT";
    for operation in ["PutObject", "DeleteObject"] {
        for (name, value) in [
            ("if-modified-since", date),
            ("if-unmodified-since", date),
            ("content-range", "bytes 0-3/10"),
        ] {
            let told = ask(operation, (name, value), "");
            assert_eq!(told, Some(Code::NotImplemented), "{operation} {name}");
            assert_eq!(ask("GetObject", (name, value), ""), None, "{name}");
        }
    }
}
