//! Remembers when each alert was first seen, for those whose source does not know its start.

use std::collections::BTreeMap;

use coffer_mgmt_api::Alert;
use coffer_types::Timestamp;

/// The start of each current alert, by ID.
#[derive(Default)]
pub(crate) struct Onsets(BTreeMap<String, Timestamp>);

impl Onsets {
    /// Gives each alert a start, and forgets the alerts that have ended.
    pub(crate) fn date(&mut self, alerts: &mut [Alert], now: Timestamp) {
        let known = std::mem::take(&mut self.0);
        for alert in alerts {
            let since = alert.since.or_else(|| known.get(&alert.id).copied()).unwrap_or(now);
            alert.since = Some(since);
            self.0.insert(alert.id.clone(), since);
        }
    }
}

#[cfg(test)]
mod tests {
    use coffer_mgmt_api::AlertKind;

    use super::*;

    #[test]
    fn an_alert_keeps_its_start_until_it_ends() {
        let mut onsets = Onsets::default();
        let mut since = |count, now| {
            let mut alerts = vec![Alert::new(AlertKind::OneCopy, String::new()); count];
            onsets.date(&mut alerts, Timestamp::from_millis(now));
            alerts.first().and_then(|alert| alert.since).map(Timestamp::as_millis)
        };
        let seen = [since(1, 10), since(1, 20), since(0, 30), since(1, 40)];
        assert_eq!(seen, [Some(10), Some(10), None, Some(40)]);
    }
}
