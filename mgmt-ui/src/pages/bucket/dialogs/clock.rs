//! The server's time, from the `Date` header of a response.

use coffer_mgmt_api::{CONSOLE_HEADER, CONSOLE_POLLS, GetMe, target};
use coffer_types::Timestamp;
use gloo_net::http::Request;

use crate::browser;

/// The header is rounded down to a second, and the server may cache it for another one.
const HEADER_LAG_MILLIS: u64 = 2_000;

/// How many milliseconds the server's clock is ahead of the browser's.
#[derive(Clone, Copy, Default)]
pub(super) struct Skew(i64);

impl Skew {
    /// Zero if the clocks agree as far as one response can show, or if there is no response.
    pub(super) async fn measure() -> Self {
        let sent = browser::now().as_millis();
        let request = Request::get(&target(&(), &GetMe {})).header(CONSOLE_HEADER, CONSOLE_POLLS);
        let date = request.send().await.ok().and_then(|response| response.headers().get("date"));
        let received = browser::now().as_millis();
        match date.and_then(|date| browser::time_in(&date)).map(Timestamp::as_millis) {
            Some(date) if !(sent.saturating_sub(HEADER_LAG_MILLIS)..=received).contains(&date) => {
                Self(date.cast_signed() - received.cast_signed())
            }
            _ => Self::default(),
        }
    }

    /// The current time on the server.
    pub(super) fn server_time(self) -> Timestamp {
        Timestamp::from_millis(browser::now().as_millis().saturating_add_signed(self.0))
    }
}
