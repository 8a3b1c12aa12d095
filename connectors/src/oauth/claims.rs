//! What a provider says about a subject, and the checks that every token has to pass.

use std::collections::BTreeMap;
use std::time::Duration;

use coffer_types::Timestamp;
use serde::Deserialize;
use serde_json::{Map, Value};

use super::TokenProblem;

/// How far the issuer's clock may be ahead.
const CLOCK_SKEW: Duration = Duration::from_secs(60);
const SUBJECT_MAX: usize = 512;
/// Longer names are dropped, since flattening repeats a name for each of its members.
const NAME_MAX: usize = 256;

/// The claims of a token or of a user info response.
#[derive(Default, Deserialize)]
pub struct Claims(Map<String, Value>);

impl Claims {
    /// A top-level claim that is a string.
    pub fn text(&self, name: &str) -> Option<&str> {
        self.0.get(name)?.as_str()
    }

    /// The stable ID of the user or job.
    pub fn subject(&self) -> Result<&str, TokenProblem> {
        let subject = self.text("sub").filter(|text| (1..=SUBJECT_MAX).contains(&text.len()));
        subject.ok_or(TokenProblem::Claim("sub"))
    }

    /// The first of `accepted` that the token is for.
    pub fn audience<'a>(&self, accepted: &'a [String]) -> Result<&'a str, TokenProblem> {
        let audiences = self.0.get("aud").map(texts).unwrap_or_default();
        let found = accepted.iter().find(|audience| audiences.contains(audience));
        found.map(String::as_str).ok_or(TokenProblem::Audience)
    }

    /// Whether an ID token was issued to this client, and does not merely list it among others.
    pub fn is_issued_to(&self, client_id: &str) -> bool {
        let party = self.0.get("azp").filter(|party| !party.is_null());
        party.or_else(|| self.0.get("aud")).is_some_and(|value| texts(value) == [client_id])
    }

    /// Every claim as a list of texts. Nested ones have names such as `realm_access.roles`.
    /// A null counts as absent.
    pub fn flatten(&self) -> BTreeMap<String, Vec<String>> {
        let mut all = BTreeMap::new();
        flatten_into(&mut all, "", &self.0);
        all
    }

    pub(super) fn check(
        &self,
        issuer: &str,
        audiences: &[String],
        now: Timestamp,
    ) -> Result<(), TokenProblem> {
        if self.text("iss") != Some(issuer) {
            return Err(TokenProblem::Issuer);
        }
        self.audience(audiences)?;
        self.subject()?;
        if self.seconds("exp")?.ok_or(TokenProblem::Claim("exp"))? <= now.as_secs() {
            return Err(TokenProblem::Expired);
        }
        let start = self.seconds("iat")?.max(self.seconds("nbf")?);
        if start.is_some_and(|start| start > now.plus(CLOCK_SKEW).as_secs()) {
            return Err(TokenProblem::NotYetValid);
        }
        Ok(())
    }

    /// A time, which may have a fraction.
    pub fn seconds(&self, name: &'static str) -> Result<Option<u64>, TokenProblem> {
        let Some(value) = self.0.get(name) else { return Ok(None) };
        let time = value.as_f64().and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
        Ok(Some(time.ok_or(TokenProblem::Claim(name))?.as_secs()))
    }
}

fn flatten_into(all: &mut BTreeMap<String, Vec<String>>, prefix: &str, map: &Map<String, Value>) {
    for (name, value) in map.iter().filter(|(name, _)| prefix.len() + name.len() <= NAME_MAX) {
        if let Value::Object(members) = value {
            flatten_into(all, &format!("{prefix}{name}."), members);
        } else if !value.is_null() {
            all.entry(format!("{prefix}{name}")).or_insert_with(|| texts(value));
        }
    }
}

fn texts(value: &Value) -> Vec<String> {
    match value {
        Value::String(text) => vec![text.clone()],
        Value::Bool(_) | Value::Number(_) => vec![value.to_string()],
        Value::Array(items) => items.iter().flat_map(texts).collect(),
        Value::Null | Value::Object(_) => Vec::new(),
    }
}
