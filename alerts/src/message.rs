//! The text of a notification, as a mail and as JSON.

use std::fmt::Write as _;

use coffer_mgmt_api::Alert;
use coffer_types::calendar::Date;
use serde_json::json;

use crate::ledger::Changes;

/// How many details of an alert the text has.
const DETAILS_SHOWN: usize = 5;
const SUBJECT_CHARS: usize = 150;

/// A notification.
pub(crate) struct Message {
    /// The same on retries, so that a receiver can drop duplicates.
    pub(crate) id: String,
    pub(crate) subject: String,
    pub(crate) text: String,
    pub(crate) json: String,
}

impl Message {
    /// `console` is the URL of the sending node's console.
    pub(crate) fn of(changes: &Changes, console: &str) -> Self {
        let (mut identity, mut headings, mut text) =
            (console.to_owned(), Vec::new(), String::new());
        for alert in &changes.started {
            let heading = format!("{}: {}", alert.severity.as_str(), one_line(alert));
            let since = alert.since.map(|time| Date::of(time).to_string()).unwrap_or_default();
            let _ = writeln!(text, "{heading}\nSince: {since}\nWhat to do: {}", alert.advice);
            for detail in alert.details.iter().take(DETAILS_SHOWN) {
                let _ = writeln!(text, "- {}", detail.replace(char::is_control, " "));
            }
            text.push('\n');
            let _ = write!(identity, "+{} {} {since}", alert.id, alert.severity.as_str());
            headings.push(heading);
        }
        for alert in &changes.ended {
            let heading = format!("ended: {}", one_line(alert));
            let _ = writeln!(text, "{heading}\n");
            let _ = write!(identity, "-{} {:?}", alert.id, alert.since);
            headings.push(heading);
        }
        let first: String =
            headings.iter().take(1).flat_map(|it| it.chars()).take(SUBJECT_CHARS).collect();
        let subject = match headings.len() {
            0 | 1 => first,
            count => format!("{first} (and {} more)", count - 1),
        };
        Self::new(&identity, &subject, &text, changes, console)
    }

    /// A message without alerts. `nonce` makes its ID unique.
    pub(crate) fn test(nonce: u64, console: &str) -> Self {
        let text = "This is a test. Alerts will arrive here when they start and end.\n\n";
        Self::new(&nonce.to_string(), "test of alerts", text, &Changes::default(), console)
    }

    fn new(identity: &str, subject: &str, text: &str, changes: &Changes, console: &str) -> Self {
        let url = format!("{console}/alerts");
        let text = format!("{text}{url}\n");
        // Chat services show the field `text`, and read these characters in it as markup.
        let escaped = text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
        let json = json!({
            "text": escaped,
            "url": url,
            "started": changes.started,
            "ended": changes.ended,
        });
        Self {
            id: format!("alert-{}", &blake3::hash(identity.as_bytes()).to_hex()[..32]),
            subject: format!("[Coffer] {subject}"),
            text,
            json: json.to_string(),
        }
    }
}

/// Messages quote names and other servers' errors, which must not add lines.
fn one_line(alert: &Alert) -> String {
    alert.located_message().replace(char::is_control, " ")
}

#[cfg(test)]
mod tests {
    use coffer_mgmt_api::AlertKind;

    use super::*;

    fn message(started: &str, ended: &[&str]) -> Message {
        let alert = |text: &str| Alert::new(AlertKind::Target, text.to_owned());
        let ended = ended.iter().copied().map(alert).collect();
        Message::of(&Changes { started: vec![alert(started)], ended }, "http://console")
    }

    #[test]
    fn quoted_text_adds_no_lines_and_no_markup() {
        let message = message("a\nended: <!channel>", &["b"]);
        assert_eq!(message.subject, "[Coffer] warning: a ended: <!channel> (and 1 more)");
        assert_eq!(message.text.lines().filter(|line| line.starts_with("ended")).count(), 1);
        let json: serde_json::Value = serde_json::from_str(&message.json).expect("JSON");
        assert!(json["text"].as_str().expect("text").contains("&lt;!channel&gt;"), "{json}");
        assert_eq!(json["started"][0]["message"], "a\nended: <!channel>");
    }

    #[test]
    fn a_retry_has_the_same_id_although_figures_have_changed() {
        assert_eq!(message("3 keys", &[]).id, message("4 keys", &[]).id);
        assert_ne!(message("3 keys", &[]).id, message("3 keys", &["b"]).id);
    }
}
