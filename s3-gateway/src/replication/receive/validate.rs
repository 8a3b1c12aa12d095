//! Checks that a message has only what a client or an import could have stored.

use coffer_access::acl::GRANTS_MAX;
use coffer_storage_engine::attributes::{AttributeChange, Retention, Tags};
use coffer_storage_engine::feed::{RemoteChange, SealedBody, SealedVersion};
use hyper::header::{HeaderMap, HeaderName};

use crate::config::HEADERS_MAX;
use crate::replication::protocol::{Action, Content, Message};
use crate::{convert, storage_class};

const ETAG_MAX: usize = 128;
/// The largest object in one piece, and the largest part.
const BODY_MAX: u64 = 5 << 30;

pub(super) fn is_valid(message: &Message) -> bool {
    let etag = message.version.etag.as_str();
    let is_action = match &message.action {
        Action::Find | Action::Change(RemoteChange::Removed) => true,
        Action::Add(placement, content) => {
            placement.previous.iter().all(|it| it.etag.as_str().len() <= ETAG_MAX)
                && content
                    .as_deref()
                    .map_or(etag.is_empty(), |it| !etag.is_empty() && is_content(it))
        }
        Action::AddSealed(placement, content, sealed) => {
            placement.previous.iter().all(|it| it.etag.as_str().len() <= ETAG_MAX)
                && !etag.is_empty()
                && is_content(content)
                && is_sealed(content, sealed)
        }
        Action::SetAcl { acl, .. } => acl.grants.len() <= GRANTS_MAX,
        Action::Change(RemoteChange::Attribute(change, time)) => {
            convert::is_printable(*time)
                && match change {
                    AttributeChange::Tags(tags) => are_tags(tags),
                    AttributeChange::Retention { retention, .. } => is_retention(*retention),
                    AttributeChange::LegalHold(_) => true,
                    AttributeChange::Access(_) => false,
                }
        }
    };
    let is_class =
        message.hints.class.is_none_or(|it| usize::from(it) < storage_class::TAKEN.len());
    is_etag(etag) && is_action && is_class && convert::is_printable(message.version.modified)
}

fn is_etag(etag: &str) -> bool {
    etag.len() <= ETAG_MAX
        && etag.bytes().all(|it| it.is_ascii_alphanumeric() || b"-_.:+/=".contains(&it))
}

/// Whether it describes the same bytes as `content`.
fn is_sealed(content: &Content, sealed: &SealedVersion) -> bool {
    let parts = sealed.parts.iter();
    let is_body = |body: &SealedBody| body.size <= BODY_MAX && body.checksums.len() <= 5;
    sealed.has_customer_key()
        && sealed.whole.size == content.size
        && (is_body(&sealed.whole)
            || (!sealed.parts.is_empty() && sealed.whole.checksums.len() <= 5))
        && parts.clone().all(|part| is_body(&part.body) && is_etag(part.etag.as_str()))
        && parts
            .map(|part| (part.number, part.body.size))
            .eq(content.parts.iter().map(|place| (place.number, place.size)))
}

fn is_content(content: &Content) -> bool {
    let Content { size, parts, checksums, headers, user_metadata, class, attributes, .. } = content;
    let mut as_sent = HeaderMap::new();
    convert::add_stored(&mut as_sent, headers);
    let all = || headers.iter().chain(user_metadata);
    (parts.is_empty() || parts.size() == *size)
        && checksums.len() <= 5
        && all().map(|it| 1 + it.name.len() + it.value.len()).sum::<usize>() <= 2 * HEADERS_MAX
        && headers
            .iter()
            .all(|it| HeaderName::try_from(&it.name).is_ok_and(|name| convert::is_stored(&name)))
        && headers.iter().all(|it| !it.value.contains(['\r', '\n']))
        && user_metadata
            .iter()
            .all(|it| HeaderName::try_from(format!("x-amz-meta-{}", it.name)).is_ok())
        && convert::stored_headers(&as_sent).is_ok()
        && usize::from(*class) < storage_class::TAKEN.len()
        && attributes.access.is_none()
        && are_tags(&attributes.tags)
        && is_retention(attributes.retention)
        && attributes.legal_hold.iter().all(|hold| convert::is_printable(hold.since))
}

fn are_tags(tags: &Tags) -> bool {
    Tags::of_object(tags.to_vec()).as_ref() == Ok(tags)
}

fn is_retention(retention: Option<Retention>) -> bool {
    retention.is_none_or(|it| convert::is_printable(it.until))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Every later release must accept this.
    const GOLDEN: &str = r#"{"key":"a","version":{"id":{"Seq":4},"modified":5,"etag":"e"},
        "action":{"Add":[{"previous":null,"is_latest":true},{"size":3,"parts":[],
        "checksums":[{"algorithm":"Crc32","bytes":[1,2,3,4]}],"checksum_kind":"FullObject",
        "headers":[{"name":"content-type","value":"a/b"}],"user_metadata":[],"class":0,
        "attributes":{"tags":[{"key":"k","value":"v"}],"access":null,
        "retention":{"mode":"Compliance","until":6},"legal_hold":{"is_on":true,"by":"","since":7}},
        "encryption":{"Named":null}}]}}"#;

    #[test]
    fn a_message_has_only_what_a_client_could_store() {
        let accepts = |json: &str| is_valid(&serde_json::from_str(json).unwrap());
        assert!(accepts(GOLDEN));
        for (good, bad) in [
            (r#""e""#, r#""<e>""#),
            (r#""k""#, r#""aws:k""#),
            ("content-type", "set-cookie"),
            ("a/b", r"a\r\nb"),
            (r#""e""#, r#""""#),
            (r#""class":0"#, r#""class":9"#),
            (r#""key":"a""#, r#""hints":{"class":9},"key":"a""#),
            (r#""access":null"#, r#""access":[1]"#),
            (":5,", ":18446744073709551615,"),
            (":6}", ":18446744073709551615}"),
        ] {
            assert!(!accepts(&GOLDEN.replace(good, bad)), "{bad}");
        }
    }
}
