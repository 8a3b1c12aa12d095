//! Whether a failed request is retried, and after which pause. Pure.
//!
//! An endpoint that is overloaded is waited for. One that has never responded, or a key that was
//! never accepted, is more likely mistyped, and the user should hear of that at once.

use std::array;
use std::io::ErrorKind;
use std::time::Duration;

use coffer_storage_engine::backoff;

use super::S3Error;

const PAUSES: backoff::Backoff =
    backoff::Backoff::new(Duration::from_millis(200), Duration::from_secs(15));
/// How long an endpoint that has never responded is tried.
const FIRST_CONTACT: Duration = Duration::from_secs(3);
/// How long it may take for the endpoint to restart, or for a key file to be replaced.
const INTERRUPTION: Duration = Duration::from_mins(1);
const BRIEF_PAUSES: [Duration; 2] = [Duration::from_millis(100), Duration::from_millis(500)];

/// How a request is retried after a temporary error.
#[derive(Clone, Copy, Debug)]
pub enum Retries {
    /// With growing pauses, for at most this long.
    For(Duration),
    /// Twice within a second, and not after a timeout, because a client may be waiting.
    Brief,
}

/// The best that a client has seen of its endpoint.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Contact {
    None,
    Responded,
    Accepted,
}

/// The pauses of one request.
pub(super) struct Backoff {
    retries: Retries,
    key_rotates: bool,
    pauses: backoff::Backoff,
    brief_pauses: array::IntoIter<Duration, 2>,
}

impl Backoff {
    pub(super) fn new(retries: Retries, key_rotates: bool) -> Self {
        Self { retries, key_rotates, pauses: PAUSES, brief_pauses: BRIEF_PAUSES.into_iter() }
    }

    /// The pause before the next attempt of a request that has been `failing` for so long, if any.
    pub(super) fn pause(
        &mut self,
        error: &S3Error,
        contact: Contact,
        failing: Duration,
    ) -> Option<Duration> {
        let is_temporary = error.kind() == ErrorKind::Other;
        let Retries::For(max) = self.retries else {
            return self.brief_pauses.next().filter(|_| is_temporary && !error.is_timeout());
        };
        let may_rotate = self.key_rotates && contact == Contact::Accepted;
        let limit = match error {
            S3Error::Rejected(_) if is_temporary => max,
            S3Error::Timeout { .. } if contact == Contact::None => return None,
            _ if is_temporary && contact == Contact::None => FIRST_CONTACT,
            _ if is_temporary || (may_rotate && is_about_key(error)) => INTERRUPTION,
            _ => return None,
        };
        let left = limit.min(max).checked_sub(failing).filter(|left| !left.is_zero())?;
        Some(self.pauses.next_pause().min(left))
    }
}

/// Whether the key file may be outdated, or half written.
fn is_about_key(error: &S3Error) -> bool {
    match error {
        S3Error::Rejected(rejection) => matches!(
            rejection.code.as_str(),
            "ExpiredToken"
                | "InvalidToken"
                | "TokenRefreshRequired"
                | "InvalidAccessKeyId"
                | "SignatureDoesNotMatch"
        ),
        other => matches!(other, S3Error::NoKey(_) | S3Error::InvalidKey),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http::HttpError;
    use crate::s3::Rejection;

    /// For how many seconds the error is retried, with a limit of ten minutes.
    fn retried_for(error: &S3Error, contact: Contact, key_rotates: bool) -> u64 {
        let mut backoff = Backoff::new(Retries::For(Duration::from_mins(10)), key_rotates);
        let (mut failing, mut attempts) = (Duration::ZERO, 0);
        while let Some(pause) = backoff.pause(error, contact, failing) {
            (failing, attempts) = (failing + pause, attempts + 1);
        }
        assert!(attempts < 50, "the pauses grow");
        failing.as_secs()
    }

    fn rejected(status: u16, code: &str) -> S3Error {
        S3Error::Rejected(Box::new(Rejection { status, code: code.into(), ..Rejection::default() }))
    }

    #[test]
    fn brief_retries_end_after_two_pauses_and_skip_timeouts() {
        let timeout = S3Error::Timeout { url: String::new(), after: Duration::from_secs(30) };
        for (error, expected) in [
            (rejected(503, "SlowDown"), &BRIEF_PAUSES[..]),
            (rejected(403, "AccessDenied"), &[]),
            (timeout, &[]),
        ] {
            let mut backoff = Backoff::new(Retries::Brief, false);
            let pauses =
                std::iter::from_fn(|| backoff.pause(&error, Contact::None, Duration::ZERO));
            assert_eq!(pauses.collect::<Vec<_>>(), expected, "{error}");
        }
    }

    #[test]
    fn overload_is_waited_for_and_mistakes_are_not() {
        let error = HttpError::Unreachable("refused".to_owned());
        let unreachable = || S3Error::Http { url: String::new(), error: error.clone() };
        for (error, contact, key_rotates, seconds) in [
            (rejected(503, "SlowDown"), Contact::Responded, false, 600),
            (rejected(429, ""), Contact::Accepted, false, 600),
            (unreachable(), Contact::None, false, 3),
            (unreachable(), Contact::Accepted, false, 60),
            (rejected(403, "InvalidAccessKeyId"), Contact::Responded, true, 0),
            (rejected(400, "ExpiredToken"), Contact::Accepted, true, 60),
            (rejected(400, "ExpiredToken"), Contact::Accepted, false, 0),
            (rejected(404, "NoSuchBucket"), Contact::Accepted, true, 0),
            (rejected(507, ""), Contact::Accepted, true, 0),
        ] {
            assert_eq!(retried_for(&error, contact, key_rotates), seconds, "{error}");
        }
    }
}
