//! Content negotiation by `Accept` and `Accept-Encoding` (RFC 9110, section 12.5).

use hyper::HeaderMap;
use hyper::header::{self, HeaderName};

/// A q-value of 1, in thousandths.
const FULL_WEIGHT: u16 = 1_000;

/// One member of such a header.
struct Preference<'h> {
    value: &'h str,
    weight: u16,
}

/// The members of all lines of a header. One with a malformed q-value is ignored.
fn preferences(headers: &HeaderMap, name: HeaderName) -> impl Iterator<Item = Preference<'_>> {
    let lines = headers.get_all(name).into_iter().filter_map(|line| line.to_str().ok());
    lines.flat_map(|line| line.split(',')).filter_map(|member| {
        let mut parts = member.split(';').map(str::trim);
        let value = parts.next()?;
        let mut parameters = parts.filter_map(|parameter| parameter.split_once('='));
        let q = parameters.find(|(name, _)| name.trim_end().eq_ignore_ascii_case("q"));
        Some(Preference { value, weight: q.map_or(Some(FULL_WEIGHT), |(_, q)| weight(q.trim()))? })
    })
}

fn weight(q: &str) -> Option<u16> {
    // Java's HTTP client sends `q=.2`.
    let (whole, fraction) = q.split_once('.').unwrap_or((q, ""));
    if !["", "0", "1"].contains(&whole) || !fraction.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let digits = fraction.bytes().chain([b'0'; 3]).take(3);
    let thousandths = digits.fold(0, |sum, digit| 10 * sum + u16::from(digit - b'0'));
    Some(if whole == "1" { FULL_WEIGHT } else { thousandths })
}

/// How closely a media range names a type; `None` if it does not cover it.
fn specificity(range: &str, media_type: &str) -> Option<u8> {
    match range.split_once('/')? {
        _ if range.eq_ignore_ascii_case(media_type) => Some(2),
        ("*", "*") => Some(0),
        (kind, "*") => kind.eq_ignore_ascii_case(media_type.split('/').next()?).then_some(1),
        _ => None,
    }
}

/// The offered media type that the client prefers. At equal weight, a type that it names beats one
/// covered by a wildcard, and one named earlier beats a later one. Remaining ties go to the first
/// offer, as does a request that accepts none: RFC 9110 allows that in place of a 406.
pub(super) fn media_type<'o>(headers: &HeaderMap, offers: &[&'o str]) -> &'o str {
    let ranges: Vec<_> = preferences(headers, header::ACCEPT).collect();
    let rank = |offer: &str| {
        let covering = ranges.iter().rev().enumerate().filter_map(|(earliness, range)| {
            Some((specificity(range.value, offer)?, earliness, range.weight))
        });
        // The most specific range decides, even if a wildcard has a higher weight.
        let (specificity, earliness, weight) = covering.max()?;
        (weight > 0).then_some((weight, specificity, earliness))
    };
    // Reversed, because the last of equal elements is the maximum.
    offers.iter().rev().max_by_key(|offer| rank(offer)).expect("something is offered")
}

/// Whether the client accepts gzip, and does not prefer the identity encoding.
pub(super) fn wants_gzip(headers: &HeaderMap) -> bool {
    let weight_of = |name: &str| {
        let mut all = preferences(headers, header::ACCEPT_ENCODING);
        all.find(|it| it.value.eq_ignore_ascii_case(name)).map(|it| it.weight)
    };
    let gzip = weight_of("gzip").or_else(|| weight_of("x-gzip")).or_else(|| weight_of("*"));
    gzip.is_some_and(|gzip| gzip > 0 && weight_of("identity").is_none_or(|plain| gzip >= plain))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(name: &HeaderName, lines: &str) -> HeaderMap {
        lines.lines().map(|line| (name.clone(), line.parse().expect("a valid value"))).collect()
    }

    #[test]
    fn the_heaviest_acceptable_type_is_chosen() {
        let (html, json) = ("text/html", "application/json");
        for (accept, expected) in [
            ("", html),
            ("*/*", html),
            ("image/png", html),
            ("application/json, */*", json),
            ("application/json, text/html", json),
            ("text/html;q=0.1\nApplication/JSON ; Q=0.2", json),
            ("application/json;q=0.1, text/html", html),
            ("application/json;q=0", html),
            ("text/html;q=0, */*;q=.2", json),
            ("text/*;q=0.5, application/*", json),
            ("application/json;q=high, text/html;q=0.001", html),
            ("application/json-seq", html),
        ] {
            let chosen = media_type(&with(&header::ACCEPT, accept), &[html, json]);
            assert_eq!(chosen, expected, "{accept}");
        }
    }

    #[test]
    fn gzip_is_used_only_if_the_client_wants_it() {
        let wants = |value| wants_gzip(&with(&header::ACCEPT_ENCODING, value));
        for value in ["gzip", "br, GZIP;q=0.5", "*", "x-gzip", "identity;q=0.1, gzip"] {
            assert!(wants(value), "{value}");
        }
        for value in ["", "br", "identity", "gzip;q=0", "*, gzip;q=0.0", "gzip;q=0.5, identity"] {
            assert!(!wants(value), "{value}");
        }
    }
}
