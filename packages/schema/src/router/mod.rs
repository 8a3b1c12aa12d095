//! Finds the route for a method and a path.
//!
//! Of the routes that match, the one with a literal in the leftmost differing segment wins, so the
//! order of routes in a schema does not matter.

#[cfg(test)]
mod tests;

use std::fmt;

use percent_encoding::utf8_percent_encode;

use crate::template::{URL_COMPONENT, is_dot_segment, is_field_name};
use crate::value::Fields;

/// The most segments in a route's path.
pub const MAX_SEGMENTS: usize = 32;

/// An HTTP method that a route can have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Method {
    /// GET, which also serves HEAD unless a HEAD route matches as closely.
    Get,
    /// HEAD
    Head,
    /// POST
    Post,
    /// PUT
    Put,
    /// PATCH
    Patch,
    /// DELETE
    Delete,
}

impl Method {
    /// Every method.
    pub const ALL: [Self; 6] =
        [Self::Get, Self::Head, Self::Post, Self::Put, Self::Patch, Self::Delete];

    /// The method with this uppercase name.
    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|method| method.as_str() == name)
    }

    /// The uppercase name.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Get => "GET",
            Self::Head => "HEAD",
            Self::Post => "POST",
            Self::Put => "PUT",
            Self::Patch => "PATCH",
            Self::Delete => "DELETE",
        }
    }

    fn serves(self, requested: Self) -> bool {
        self == requested || (self == Self::Get && requested == Self::Head)
    }
}

impl fmt::Display for Method {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(self.as_str())
    }
}

/// One segment of a route's path.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Segment {
    /// Matches exactly this text.
    Literal(String),
    /// `{name}`: matches any non-empty segment.
    Field(String),
}

impl Segment {
    fn literal(&self) -> Option<&str> {
        if let Self::Literal(text) = self { Some(text) } else { None }
    }

    fn field(&self) -> Option<&str> {
        if let Self::Field(name) = self { Some(name) } else { None }
    }
}

/// A route's path, such as `/v1/{name}/latest`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PathPattern {
    source: String,
    segments: Vec<Segment>,
}

/// A mistake in a route's path.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PatternError {
    /// It does not begin with a slash.
    #[error("the path must begin with '/'")]
    NotAbsolute,
    /// A segment is neither a literal nor a field.
    #[error("'{0}' is not a valid path segment")]
    InvalidSegment(String),
    /// A field occurs twice.
    #[error("the field '{0}' occurs twice in the path")]
    RepeatedField(String),
    /// There are too many segments.
    #[error("the path has more than {MAX_SEGMENTS} segments")]
    TooLong,
}

impl PatternError {
    /// What the author of the schema should do.
    pub fn remedy(&self) -> &'static str {
        match self {
            Self::NotAbsolute | Self::InvalidSegment(_) => {
                "Write a path like /v1/{name}/latest: each segment is one {field}, \
                 or letters, digits and - . _ ~ @ : +"
            }
            Self::RepeatedField(_) => "Give each field of the path its own name",
            Self::TooLong => "Shorten the path",
        }
    }
}

impl PathPattern {
    /// Parses a route's `path`.
    pub fn parse(source: &str) -> Result<Self, PatternError> {
        let rest = source.strip_prefix('/').ok_or(PatternError::NotAbsolute)?;
        let mut segments = Vec::new();
        for text in split(rest) {
            let segment = parse_segment(text)?;
            if let Some(name) = segment.field().filter(|_| segments.contains(&segment)) {
                return Err(PatternError::RepeatedField(name.to_owned()));
            }
            if segments.len() == MAX_SEGMENTS {
                return Err(PatternError::TooLong);
            }
            segments.push(segment);
        }
        Ok(Self { source: source.to_owned(), segments })
    }

    /// The path as written.
    pub fn source(&self) -> &str {
        &self.source
    }

    /// The segments.
    pub fn segments(&self) -> &[Segment] {
        &self.segments
    }

    /// The names of the fields, in order.
    pub fn fields(&self) -> impl Iterator<Item = &str> {
        self.segments.iter().filter_map(Segment::field)
    }

    /// The percent-encoded path for these fields, or `None` if one is missing or not a segment.
    pub fn fill(&self, fields: &Fields) -> Option<String> {
        let segments = self.segments.iter().map(|segment| match segment {
            Segment::Literal(text) => Some(text.clone()),
            Segment::Field(name) => {
                let text = fields.get(name)?.to_text()?;
                (!text.is_empty() && is_valid_segment(&text))
                    .then(|| utf8_percent_encode(&text, URL_COMPONENT).to_string())
            }
        });
        Some(format!("/{}", segments.collect::<Option<Vec<_>>>()?.join("/")))
    }

    /// Whether both patterns match exactly the same paths.
    pub fn has_shape_of(&self, other: &Self) -> bool {
        self.segments.iter().map(Segment::literal).eq(other.segments.iter().map(Segment::literal))
    }

    fn matches(&self, path: &[String]) -> bool {
        self.segments.len() == path.len()
            && self.segments.iter().zip(path).all(|(segment, text)| match segment {
                Segment::Literal(literal) => literal == text,
                Segment::Field(_) => !text.is_empty(),
            })
    }

    fn precedence(&self) -> Vec<bool> {
        self.segments.iter().map(|segment| segment.field().is_some()).collect()
    }
}

impl fmt::Display for PathPattern {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.source)
    }
}

/// The routes of a schema.
#[derive(Clone, Debug, Default)]
pub struct Router {
    /// Sorted by precedence.
    entries: Vec<Entry>,
}

#[derive(Clone, Debug)]
struct Entry {
    method: Method,
    pattern: PathPattern,
    route: usize,
}

/// An earlier route has the same method and matches the same paths.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("another route has the same method and matches the same paths")]
pub struct Ambiguous {
    /// The index of the earlier route.
    pub other: usize,
}

/// The route for a request.
#[derive(Clone, Debug, PartialEq)]
pub struct Matched {
    /// The index that was given to [`Router::add`].
    pub route: usize,
    /// The path's fields: strings, percent-decoded but not normalized.
    pub fields: Fields,
}

/// Why a request has no route.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoRoute {
    /// No route matches the path (404).
    #[error("no route matches this path")]
    NotFound,
    /// Routes match the path, but not the method (405).
    #[error("this path does not support the method")]
    MethodNotAllowed {
        /// The methods for the `Allow` header.
        allowed: Vec<Method>,
    },
}

impl Router {
    /// Adds the route with the index `route`.
    pub fn add(
        &mut self,
        method: Method,
        pattern: &PathPattern,
        route: usize,
    ) -> Result<(), Ambiguous> {
        let same = |entry: &&Entry| entry.method == method && entry.pattern.has_shape_of(pattern);
        if let Some(entry) = self.entries.iter().find(same) {
            return Err(Ambiguous { other: entry.route });
        }
        let rank = |method, pattern: &PathPattern| (pattern.precedence(), method != Method::Head);
        let own = rank(method, pattern);
        let at = self.entries.partition_point(|entry| rank(entry.method, &entry.pattern) <= own);
        self.entries.insert(at, Entry { method, pattern: pattern.clone(), route });
        Ok(())
    }

    /// Finds the route for a path relative to the repository. The caller has percent-decoded its
    /// segments, and rejected `.`, `..` and control characters.
    pub fn find(&self, method: &str, path: &[String]) -> Result<Matched, NoRoute> {
        let segments = if path == [""] { &[] } else { path };
        let find = |method: Method| {
            self.entries
                .iter()
                .find(|entry| entry.method.serves(method) && entry.pattern.matches(segments))
        };
        if let Some(entry) = Method::parse(method).and_then(find) {
            let fields =
                entry.pattern.segments.iter().zip(segments).filter_map(|(segment, text)| {
                    Some((segment.field()?.to_owned(), text.as_str().into()))
                });
            return Ok(Matched { route: entry.route, fields: fields.collect() });
        }
        let allowed: Vec<Method> =
            Method::ALL.into_iter().filter(|other| find(*other).is_some()).collect();
        Err(if allowed.is_empty() {
            NoRoute::NotFound
        } else {
            NoRoute::MethodNotAllowed { allowed }
        })
    }
}

/// The segments of a path without its leading slash; the root has none.
fn split(path: &str) -> impl Iterator<Item = &str> {
    path.split('/').filter(move |_| !path.is_empty())
}

fn is_valid_segment(text: &str) -> bool {
    !is_dot_segment(text) && !text.contains(char::is_control)
}

fn parse_segment(text: &str) -> Result<Segment, PatternError> {
    let is_plain = |next: char| next.is_ascii_alphanumeric() || "-._~@:+".contains(next);
    match text.strip_prefix('{').and_then(|rest| rest.strip_suffix('}')) {
        Some(name) if is_field_name(name) => Ok(Segment::Field(name.to_owned())),
        None if !text.is_empty() && text.chars().all(is_plain) && !is_dot_segment(text) => {
            Ok(Segment::Literal(text.to_owned()))
        }
        _ => Err(PatternError::InvalidSegment(text.to_owned())),
    }
}
