//! Parses an access key from the text of a key file.

use coffer_sigv4::credentials::Credentials;
use coffer_sigv4::secret::Secret;

/// Reads the text of a credentials file, or the bare line `ACCESSKEYID:secret`.
pub fn parse_credentials(text: &str) -> Option<Credentials> {
    let table = text.parse::<toml::Table>().ok();
    let pair = match &table {
        Some(table) => table.get("user")?.as_str()?,
        None => Some(unquoted(text.trim())).filter(|line| !line.contains(char::is_whitespace))?,
    };
    let (access_key, secret) = pair.split_once(':')?;
    if access_key.is_empty() || secret.is_empty() {
        return None;
    }
    Some(Credentials { access_key: access_key.to_owned(), secret: Secret::new(secret) })
}

/// The same for a root key, whose secret would silently keep quotes that its clients leave out.
pub fn parse_root_key(text: &str) -> Result<Credentials, &'static str> {
    let key = parse_credentials(text).ok_or("must contain one line, ACCESS-KEY-ID:SECRET")?;
    let secret = key.secret.expose();
    let is_quoted =
        ['"', '\''].into_iter().any(|it| secret.starts_with(it) && secret.ends_with(it));
    if is_quoted && text.parse::<toml::Table>().is_err() {
        return Err("has its secret in quotes: remove them, or write the line as \
                    user = '''ID:SECRET''' if they belong to the secret");
    }
    Ok(key)
}

/// `echo "ID:secret"` of Windows writes the quotes too. No access key id begins with one.
fn unquoted(line: &str) -> &str {
    line.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')).unwrap_or(line)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_around_a_root_secret_are_rejected_unless_they_are_meant() {
        for (text, expected) in [
            ("ID:\"secret\"\n", None),
            ("ID:'secret'", None),
            ("\"ID:secret\"", Some("secret")),
            ("ID:secret\"", Some("secret\"")),
            ("user = '''ID:\"secret\"'''", Some("\"secret\"")),
        ] {
            let key = parse_root_key(text).ok();
            assert_eq!(key.as_ref().map(|it| it.secret.expose()), expected, "{text}");
        }
    }
}
