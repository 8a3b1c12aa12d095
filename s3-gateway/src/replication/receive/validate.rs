//! Checks that a message has only what a client or an import could have stored.

use coffer_storage_engine::attributes::{AttributeChange, Retention, Tags};
use coffer_storage_engine::feed::RemoteChange;
use hyper::header::{HeaderMap, HeaderName};

use crate::config::HEADERS_MAX;
use crate::replication::protocol::{Action, Content, Message};
use crate::{convert, storage_class};

const ETAG_MAX: usize = 128;

pub(super) fn is_valid(message: &Message) -> bool {
    let etag = message.version.etag.as_str();
    let is_etag = etag.len() <= ETAG_MAX
        && etag.bytes().all(|it| it.is_ascii_alphanumeric() || b"-_.:+/=".contains(&it));
    let is_action = match &message.action {
        Action::Find | Action::Change(RemoteChange::Removed) => true,
        Action::Add(placement, content) => {
            placement.previous.iter().all(|it| it.etag.as_str().len() <= ETAG_MAX)
                && content
                    .as_deref()
                    .map_or(etag.is_empty(), |it| !etag.is_empty() && is_content(it))
        }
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
    is_etag && is_action && convert::is_printable(message.version.modified)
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
            (r#""access":null"#, r#""access":[1]"#),
            (":5,", ":18446744073709551615,"),
            (":6}", ":18446744073709551615}"),
        ] {
            assert!(!accepts(&GOLDEN.replace(good, bad)), "{bad}");
        }
    }
}
