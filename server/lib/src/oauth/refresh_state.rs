//! What is stored with an OIDC user for the next recheck.
//!
//! Version 1 is the refresh token, after the line `1 id-token` if the groups last came from an ID
//! token. A refresh token has no line breaks (RFC 6749, appendix A.17).

use coffer_access::Secret;
use zeroize::Zeroizing;

const FROM_ID_TOKEN: &str = "1 id-token\n";

#[derive(Clone, Copy)]
pub(super) struct RefreshState<'a> {
    pub(super) token: &'a str,
    /// If so, user info without groups does not mean that the user has left them.
    pub(super) groups_from_id_token: bool,
}

impl<'a> RefreshState<'a> {
    pub(super) fn decode(stored: &'a Secret) -> Self {
        let marked = stored.expose().strip_prefix(FROM_ID_TOKEN);
        Self { token: marked.unwrap_or(stored.expose()), groups_from_id_token: marked.is_some() }
    }

    pub(super) fn encode(self) -> Secret {
        let prefix = if self.groups_from_id_token { FROM_ID_TOKEN } else { "" };
        Secret::new(Zeroizing::new([prefix, self.token].concat()).as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn golden_bytes() {
        for (golden, is_marked) in [("abc", false), ("1 id-token\nabc", true)] {
            let stored = Secret::new(golden);
            let state = RefreshState::decode(&stored);
            assert_eq!(state.token, "abc");
            assert_eq!(state.groups_from_id_token, is_marked);
            assert_eq!(state.encode().expose(), golden);
        }
    }
}
