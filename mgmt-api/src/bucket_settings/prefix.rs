//! The one rule for key prefixes that cannot do what they seem to.
//!
//! A key may contain any character, so S3 accepts all of them. Grants and reports reject them, and
//! rules that S3 clients also write get a warning.

use std::fmt;

/// Why a prefix probably matches other keys than its author expects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PrefixMistake {
    /// A variable that was not replaced, such as `${TENANT}`.
    Variable,
    /// `*` or `?`.
    Wildcard,
    /// `^logs`, `[0-9]` or `{a,b}`.
    Pattern,
    /// Several paths with commas between them.
    List,
    /// It starts with `/`.
    LeadingSlash,
    /// `//`, which is what `a/$FOLDER/` becomes if the variable is not set.
    EmptyFolder,
    /// `./` or `../`.
    RelativePath,
    /// A space at its start or end, or a control character such as a line end.
    Whitespace,
}

impl PrefixMistake {
    /// The first mistake in a prefix.
    pub fn find(prefix: &str) -> Option<Self> {
        let name = prefix.strip_suffix('/').unwrap_or(prefix);
        let checks = [
            (has_variable(prefix), Self::Variable),
            (prefix.contains(['*', '?']), Self::Wildcard),
            (is_pattern(prefix), Self::Pattern),
            (split_paths(prefix).len() > 1, Self::List),
            (prefix.starts_with('/'), Self::LeadingSlash),
            (prefix.contains("//"), Self::EmptyFolder),
            (prefix.split_inclusive('/').any(|it| matches!(it, "./" | "../")), Self::RelativePath),
            (name.trim() != name || prefix.contains(char::is_control), Self::Whitespace),
        ];
        checks.into_iter().find_map(|(is_found, mistake)| is_found.then_some(mistake))
    }

    /// What a name or a search text matches, if it has a wildcard or a variable. Slashes and spaces
    /// are common in those.
    pub fn name_warning(name: &str) -> Option<String> {
        let mistake =
            Self::find(name).filter(|it| matches!(it, Self::Variable | Self::Wildcard))?;
        Some(format!("{name:?} is matched literally, as exactly these characters: {mistake}"))
    }

    /// What the prefix matches and why, if it has a mistake.
    pub fn warning(prefix: &str) -> Option<String> {
        let mistake = Self::find(prefix)?;
        Some(format!(
            "the prefix {prefix:?} is matched literally, by keys that start with exactly these \
             characters: {mistake}"
        ))
    }
}

impl fmt::Display for PrefixMistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Variable => "it has a variable that was not replaced",
            Self::Wildcard => "wildcards are not supported",
            Self::Pattern => "regular expressions and lists in braces are not supported",
            Self::List => "it has a comma, but a prefix is not a list: give each path separately",
            Self::LeadingSlash => "it starts with /, which keys rarely do",
            Self::EmptyFolder => "it has //, where a folder name seems to be missing",
            Self::RelativePath => "./ and ../ have no special meaning in a key",
            Self::Whitespace => "it starts or ends with a space, or has a control character",
        })
    }
}

/// The paths in a list with commas. A comma as in `Smith, John` or `May 5, 2026` belongs to its name.
pub fn split_paths(text: &str) -> Vec<&str> {
    if is_pattern(text) {
        return vec![text];
    }
    let (mut paths, mut start) = (Vec::new(), 0);
    for (at, _) in text.match_indices(',') {
        let (before, after) = (&text[start..at], &text[at + 1..]);
        let is_in_name = !before.ends_with('/')
            && after.starts_with(' ')
            && after.trim_start().starts_with(|c: char| !c.is_ascii_lowercase());
        if !is_in_name {
            paths.push(before);
            start = at + 1 + after.len() - after.trim_start().len();
        }
    }
    paths.push(&text[start..]);
    paths
}

/// Names may have brackets and braces, so only a range or a list in them counts.
fn is_pattern(prefix: &str) -> bool {
    let inside = |open, close| Some(prefix.split_once(open)?.1.split_once(close)?.0);
    prefix.starts_with('^')
        || inside('[', ']').is_some_and(|it| matches!(it.as_bytes(), [_, b'-', _]))
        || inside('{', '}').is_some_and(|it| it.contains(','))
}

/// The forms of shells, Kubernetes, template engines and Windows.
fn has_variable(prefix: &str) -> bool {
    let starts_name = |c: char| c.is_ascii_alphabetic() || c == '_';
    let starts_variable = |c: char| starts_name(c) || c == '{' || c == '(';
    let is_windows_variable = |folder: &str| {
        let name = folder.strip_prefix('%').and_then(|rest| rest.strip_suffix('%'));
        name.is_some_and(|name| name.starts_with(starts_name))
    };
    prefix.split('$').skip(1).any(|rest| rest.starts_with(starts_variable))
        || prefix.contains("{{")
        || prefix.split('/').any(is_windows_variable)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mistakes_are_told_from_unusual_names() {
        let cases: [(_, &[&str]); 10] = [
            (None, &["Smith, John/", "May 5, 2026/"]),
            (Some(PrefixMistake::List), &["a,photos/b/", "a, photos/", "a/, B/", "1,2", "a,"]),
            (None, &["", "logs/", "2026-", "a b/c/", "logs/.", ".git/", "5$/", "50%/", "é/{id}/"]),
            (Some(PrefixMistake::Variable), &["${T}/", "a/$T/", "$(T)", "{{ t }}/", "a/%T%/"]),
            (Some(PrefixMistake::Wildcard), &["*", "logs/*", "202?/"]),
            (Some(PrefixMistake::Pattern), &["^logs", "202[0-9]/", "{a,b}/"]),
            (Some(PrefixMistake::LeadingSlash), &["/", "/logs/"]),
            (Some(PrefixMistake::EmptyFolder), &["a//", "a//b/", "s3://logs/"]),
            (Some(PrefixMistake::RelativePath), &["./a/", "a/../b/"]),
            (Some(PrefixMistake::Whitespace), &[" a/", "a /", "a/ ", "a\r/", "a/\n"]),
        ];
        for (expected, prefixes) in cases {
            for prefix in prefixes {
                assert_eq!(PrefixMistake::find(prefix), expected, "{prefix:?}");
            }
        }
    }
}
