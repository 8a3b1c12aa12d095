//! Parameters of the authorization request that restrict who may sign in, and how.
//!
//! They pass through the browser, where the user can remove them. So only the ID token shows that
//! they were obeyed (OIDC Core, section 3.1.3.7).

use std::collections::BTreeMap;

use coffer_connectors::oauth::{Claims, TokenProblem};
use coffer_types::Timestamp;

/// `max_age` counts back from the start of a sign-in, which may take this long.
const SIGN_IN_SECONDS: u64 = 600;

pub(super) fn check(
    parameters: &BTreeMap<String, String>,
    claims: &Claims,
    now: Timestamp,
) -> Result<(), TokenProblem> {
    let requested = |name: &str| parameters.get(name).filter(|value| !value.is_empty());
    if let Some(classes) = requested("acr_values")
        && !classes.split_whitespace().any(|class| claims.text("acr") == Some(class))
    {
        return Err(TokenProblem::Claim("acr"));
    }
    // Google's hosted domain, where `*` means any organization.
    if let Some(domain) = requested("hd")
        && !claims.text("hd").is_some_and(|own| domain == "*" || own.eq_ignore_ascii_case(domain))
    {
        return Err(TokenProblem::Claim("hd"));
    }
    if let Some(max_age) = requested("max_age") {
        let allowed = max_age.parse::<u64>().unwrap_or(0).saturating_add(SIGN_IN_SECONDS);
        let earliest = now.as_secs().saturating_sub(allowed);
        if claims.seconds("auth_time")?.is_none_or(|time| time < earliest) {
            return Err(TokenProblem::Claim("auth_time"));
        }
    }
    Ok(())
}
