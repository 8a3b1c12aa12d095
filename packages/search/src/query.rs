//! The query language: words, `field:value` filters, quotes, and `-` to exclude.

use crate::words::{fold_name, is_stop_word, slug, words};

const BYTES_MAX: usize = 256;
/// Each condition takes a pass over the index.
const CONDITIONS_MAX: usize = 24;

/// What a filter compares.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Field {
    /// An author, maintainer or publisher, or the namespace.
    Author,
    /// An owner, or the namespace.
    Owner,
    /// A user who maintains the package.
    Maintainer,
    /// A keyword or topic.
    Tag,
    /// A category.
    Category,
    /// A license identifier.
    License,
    /// The language or package format.
    Language,
    /// A dependency of the latest version.
    Depends,
    /// A state, such as `deprecated`.
    Is,
    /// A dependency within the repository. Queries have no name for it.
    LocalDependency,
}

impl Field {
    fn named(name: &str) -> Option<Self> {
        Some(match name.to_ascii_lowercase().as_str() {
            "author" => Self::Author,
            "owner" | "user" | "org" | "scope" => Self::Owner,
            "maintainer" => Self::Maintainer,
            "tag" | "topic" | "keyword" | "keywords" => Self::Tag,
            "category" => Self::Category,
            "license" => Self::License,
            "language" | "format" => Self::Language,
            "depends" => Self::Depends,
            "is" => Self::Is,
            _ => return None,
        })
    }
}

/// Why a query is rejected.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum QueryError {
    /// It has too many bytes.
    #[error("a query has at most {BYTES_MAX} bytes")]
    TooLong,
    /// It has too many words and filters.
    #[error("a query has at most {CONDITIONS_MAX} words and filters")]
    TooManyConditions,
    /// It has a control character other than white space.
    #[error("a query must not contain control characters")]
    ControlCharacter,
    /// It has `..` as a word or path segment.
    #[error("a query must not contain the path segment `..`")]
    ParentSegment,
    /// A quote is opened and not closed.
    #[error("the query has a quote that is not closed")]
    UnclosedQuote,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Filter {
    pub(crate) field: Field,
    /// Any of them matches.
    pub(crate) values: Vec<String>,
    pub(crate) is_negated: bool,
}

/// A parsed query. The default one matches every package.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Query {
    pub(crate) words: Vec<String>,
    /// A package that has all the words of one of these is excluded.
    pub(crate) excluded: Vec<Vec<String>>,
    pub(crate) filters: Vec<Filter>,
    /// The text without filters and exclusions, read as a package name.
    pub(crate) name: String,
}

impl Query {
    /// Parses what a user has typed.
    pub fn parse(text: &str) -> Result<Self, QueryError> {
        check_text(text)?;
        let mut query = Self::default();
        let mut plain = Vec::new();
        let tokens = tokens(text)?;
        let is_single = tokens.len() == 1;
        for token in tokens {
            let negated = token.strip_prefix('-').filter(|rest| words(rest).next().is_some());
            let body = negated.unwrap_or(&token);
            if let Some((name, values)) = body.split_once(':')
                && let Some(field) = Field::named(name)
            {
                query.push_filter(field, values.split(','), negated.is_some());
            } else if negated.is_some() && is_single {
                // With nothing to exclude from, `-sys` is part of a name.
                return Ok(Self::literal(&token));
            } else if negated.is_some() {
                query.excluded.push(significant_words(body));
            } else {
                plain.push(token);
            }
        }
        let plain = plain.join(" ");
        query.name = fold_name(&plain);
        query.words = significant_words(&plain);
        if query.words.is_empty() && !query.name.is_empty() {
            // Punctuation alone can still be part of a name.
            query.words.push(query.name.clone());
        }
        let excluded: usize = query.excluded.iter().map(Vec::len).sum();
        let values: usize = query.filters.iter().map(|filter| filter.values.len()).sum();
        if query.words.len() + excluded + values > CONDITIONS_MAX {
            return Err(QueryError::TooManyConditions);
        }
        Ok(query)
    }

    /// Matches the names that contain a text, which can be anything.
    pub fn literal(text: &str) -> Self {
        let name = fold_name(text.trim());
        let words = if name.is_empty() { Vec::new() } else { vec![name.clone()] };
        Self { words, name, ..Self::default() }
    }

    /// Keeps only packages that have one of these values. Blank values are ignored.
    pub fn require(&mut self, field: Field, values: &[&str]) {
        self.push_filter(field, values.iter().copied(), false);
    }

    fn push_filter<'a>(
        &mut self,
        field: Field,
        values: impl Iterator<Item = &'a str>,
        is_negated: bool,
    ) {
        // Scopes are indexed without their `@`.
        let values = values
            .map(|value| if field == Field::Owner { value.trim_start_matches('@') } else { value });
        let values: Vec<_> = values.map(slug).filter(|value| !value.is_empty()).collect();
        // `tag:` is what a search box sends while the user is still typing.
        if !values.is_empty() {
            self.filters.push(Filter { field, values, is_negated });
        }
    }
}

/// Checks a query, a filter value or a prefix to complete.
pub fn check_text(text: &str) -> Result<(), QueryError> {
    if text.len() > BYTES_MAX {
        Err(QueryError::TooLong)
    } else if text.chars().any(|c| c.is_control() && !c.is_whitespace()) {
        Err(QueryError::ControlCharacter)
    } else if text.split([' ', '/', '\\']).any(|segment| segment == "..") {
        Err(QueryError::ParentSegment)
    } else {
        Ok(())
    }
}

/// The words without stop words, unless nothing else is there.
fn significant_words(text: &str) -> Vec<String> {
    let mut all: Vec<_> = words(text).map(String::from).collect();
    if !all.iter().all(|word| is_stop_word(word)) {
        all.retain(|word| !is_stop_word(word));
    }
    all
}

/// Splits at white space outside quotes, and removes the quotes.
fn tokens(text: &str) -> Result<Vec<String>, QueryError> {
    let mut tokens = Vec::new();
    let mut token = String::new();
    let mut open_quote = None;
    for c in text.chars() {
        // Phones type curly quotes.
        let c = if matches!(c, '“' | '”' | '„') { '"' } else { c };
        match (open_quote, c) {
            (Some(quote), _) if c == quote => open_quote = None,
            (None, '"') => open_quote = Some(c),
            // Inside a word it is an apostrophe.
            (None, '\'') if token.is_empty() || token.ends_with(':') => open_quote = Some(c),
            (None, _) if c.is_whitespace() || c == '\u{feff}' => {
                tokens.push(std::mem::take(&mut token));
            }
            _ => token.push(c),
        }
    }
    tokens.push(token);
    tokens.retain(|token| !token.trim().is_empty());
    if open_quote.is_some() { Err(QueryError::UnclosedQuote) } else { Ok(tokens) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spelling_variants_parse_alike() {
        let expected = Query::parse("author:anna-b tag:net http");
        for text in [
            "\u{feff}Author:\"Anna B\"\ttopic:NET  HTTP\r\n",
            "author:“Anna B”\u{a0}keywords:net, \"http\"",
            "http author:'anna b' tag:net license:",
        ] {
            assert_eq!(Query::parse(text), expected, "{text}");
        }
        assert_eq!(Query::parse("std::mem don't").unwrap().words, ["std", "mem", "don", "t"]);
    }

    #[test]
    fn rejects_bad_queries() {
        for (text, error) in [
            ("x".repeat(257).as_str(), QueryError::TooLong),
            ("x ".repeat(25).as_str(), QueryError::TooManyConditions),
            ("a\0", QueryError::ControlCharacter),
            ("../a", QueryError::ParentSegment),
            ("a\"b", QueryError::UnclosedQuote),
            ("' or 1", QueryError::UnclosedQuote),
        ] {
            assert_eq!(Query::parse(text), Err(error));
        }
    }
}
