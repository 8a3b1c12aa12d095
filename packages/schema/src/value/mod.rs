//! The values that pipelines compute with: JSON, plus references to blobs and streams.
//!
//! Containers are shared and record their size and depth, so a clone is cheap and a limit can be
//! checked without walking the value. JSON input can never produce a blob or a stream.

mod json;
#[cfg(test)]
mod tests;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::Number;

pub use self::json::JsonError;

/// The deepest nesting of a value. It leaves room for envelopes below the 128 levels that
/// `serde_json` reads, so whatever is stored can be read back.
pub const MAX_DEPTH: usize = 100;

/// The most values in one JSON document. Without it, 10 MiB of `[[],[],…]` would take hundreds of
/// megabytes of memory.
pub const MAX_VALUES: usize = 500_000;

/// Entity fields by name: what `{field}` refers to.
pub type Fields = BTreeMap<String, Value>;

/// The allocator's overhead and the reference counts of one shared allocation.
const ALLOCATION: usize = 32;

/// A value of a variable, a field or a template.
#[derive(Clone, Debug, Default)]
pub enum Value {
    /// JSON `null`, and anything that is absent.
    #[default]
    Null,
    /// A JSON boolean.
    Bool(bool),
    /// A JSON number.
    Number(Number),
    /// A JSON string.
    String(Arc<str>),
    /// A JSON array.
    List(List),
    /// A JSON object.
    Object(Object),
    /// A stored blob. Its members `digest` and `size` can be read.
    Blob(Arc<BlobRef>),
    /// A body that has not been read yet.
    Stream(StreamId),
}

/// Identifies a stored blob.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlobRef {
    /// The name of the blob store.
    pub store: String,
    /// `sha256:` and 64 lowercase hex digits.
    pub digest: String,
    /// The length in bytes.
    pub size: u64,
}

/// Identifies a stream among those of one request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StreamId(pub usize);

/// Totals over a value. Shared parts count once for each use.
#[derive(Clone, Copy, Debug, Default)]
struct Totals {
    size: usize,
    memory: usize,
    depth: usize,
    has_blob: bool,
    has_stream: bool,
}

impl Totals {
    const EMPTY_CONTAINER: Self = Self {
        size: 2,
        memory: size_of::<Value>() + size_of::<Self>() + 2 * ALLOCATION,
        depth: 1,
        has_blob: false,
        has_stream: false,
    };

    fn with_child(self, child: Self) -> Self {
        let comma = usize::from(self.size > Self::EMPTY_CONTAINER.size);
        Self {
            size: self.size.saturating_add(child.size).saturating_add(comma),
            memory: self.memory.saturating_add(child.memory),
            depth: self.depth.max(child.depth + 1),
            has_blob: self.has_blob || child.has_blob,
            has_stream: self.has_stream || child.has_stream,
        }
    }
}

#[derive(Debug)]
struct Container<T> {
    items: Box<[T]>,
    totals: Totals,
}

/// A shared, immutable array. Build one with `collect`.
#[derive(Clone, Debug)]
pub struct List(Arc<Container<Value>>);

impl std::ops::Deref for List {
    type Target = [Value];

    fn deref(&self) -> &[Value] {
        &self.0.items
    }
}

impl FromIterator<Value> for List {
    fn from_iter<I: IntoIterator<Item = Value>>(items: I) -> Self {
        let items: Box<[Value]> = items.into_iter().collect();
        let totals =
            items.iter().map(Value::totals).fold(Totals::EMPTY_CONTAINER, Totals::with_child);
        Self(Arc::new(Container { items, totals }))
    }
}

#[derive(Debug)]
struct Member {
    name: Arc<str>,
    value: Value,
}

impl Member {
    fn totals(&self) -> Totals {
        let value = self.value.totals();
        Totals {
            size: value.size.saturating_add(self.name.len() + r#""":"#.len()),
            memory: value
                .memory
                .saturating_add(self.name.len() + size_of::<Arc<str>>() + ALLOCATION),
            ..value
        }
    }
}

/// A shared, immutable object, sorted by name. Build one with `collect`; of two members with one
/// name, the later is kept.
#[derive(Clone, Debug)]
pub struct Object(Arc<Container<Member>>);

impl Object {
    /// The member with this name.
    pub fn get(&self, name: &str) -> Option<&Value> {
        let members = &self.0.items;
        let found = members.binary_search_by(|member| (*member.name).cmp(name));
        found.ok().map(|at| &members[at].value)
    }

    /// Names and values, sorted by name.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (&str, &Value)> {
        self.0.items.iter().map(|member| (&*member.name, &member.value))
    }

    /// The number of members.
    pub fn len(&self) -> usize {
        self.0.items.len()
    }

    /// Whether there are no members.
    pub fn is_empty(&self) -> bool {
        self.0.items.is_empty()
    }
}

impl<N: Into<Arc<str>>> FromIterator<(N, Value)> for Object {
    fn from_iter<I: IntoIterator<Item = (N, Value)>>(members: I) -> Self {
        let mut items: Vec<Member> =
            members.into_iter().map(|(name, value)| Member { name: name.into(), value }).collect();
        if !items.is_sorted_by(|a, b| a.name < b.name) {
            // The sort is stable and `dedup_by` keeps the first, so reversing keeps the last.
            items.reverse();
            items.sort_by(|a, b| a.name.cmp(&b.name));
            items.dedup_by(|a, b| a.name == b.name);
        }
        let totals =
            items.iter().map(Member::totals).fold(Totals::EMPTY_CONTAINER, Totals::with_child);
        Self(Arc::new(Container { items: items.into(), totals }))
    }
}

impl Value {
    /// An array of these items.
    pub fn list(items: impl IntoIterator<Item = Value>) -> Self {
        Self::List(items.into_iter().collect())
    }

    /// An object of these members.
    pub fn object<N: Into<Arc<str>>>(members: impl IntoIterator<Item = (N, Value)>) -> Self {
        Self::Object(members.into_iter().collect())
    }

    /// The length as compact JSON, not counting escapes. A blob counts as its reference.
    pub fn size(&self) -> usize {
        self.totals().size
    }

    /// An estimate of the bytes of memory that the value keeps alive.
    pub fn memory(&self) -> usize {
        self.totals().memory
    }

    /// The nesting of containers; 0 for a scalar.
    pub fn depth(&self) -> usize {
        self.totals().depth
    }

    /// Whether the value is or contains a blob.
    pub fn has_blob(&self) -> bool {
        self.totals().has_blob
    }

    /// Whether the value is or contains a stream.
    pub fn has_stream(&self) -> bool {
        self.totals().has_stream
    }

    /// Whether the value is `null`.
    pub fn is_null(&self) -> bool {
        matches!(self, Self::Null)
    }

    /// Whether the value is `null`, `""`, `[]` or `{}`.
    pub fn is_empty(&self) -> bool {
        match self {
            Self::Null => true,
            Self::String(text) => text.is_empty(),
            Self::List(items) => items.is_empty(),
            Self::Object(members) => members.is_empty(),
            Self::Bool(_) | Self::Number(_) | Self::Blob(_) | Self::Stream(_) => false,
        }
    }

    /// The string, if it is one.
    pub fn as_str(&self) -> Option<&str> {
        if let Self::String(text) = self { Some(text) } else { None }
    }

    /// The boolean, if it is one.
    pub fn as_bool(&self) -> Option<bool> {
        if let Self::Bool(flag) = self { Some(*flag) } else { None }
    }

    /// The number, if it is a non-negative integer.
    pub fn as_u64(&self) -> Option<u64> {
        if let Self::Number(number) = self { number.as_u64() } else { None }
    }

    /// The items, if it is an array.
    pub fn as_list(&self) -> Option<&[Value]> {
        if let Self::List(items) = self { Some(items) } else { None }
    }

    /// The object, if it is one.
    pub fn as_object(&self) -> Option<&Object> {
        if let Self::Object(members) = self { Some(members) } else { None }
    }

    /// A member, if the value is an object that has it.
    pub fn get(&self, name: &str) -> Option<&Value> {
        self.as_object()?.get(name)
    }

    /// A string, number or boolean as text.
    pub fn to_text(&self) -> Option<Cow<'_, str>> {
        match self {
            Self::String(text) => Some(Cow::Borrowed(text)),
            Self::Number(number) => Some(Cow::Owned(number.to_string())),
            Self::Bool(flag) => Some(Cow::Borrowed(if *flag { "true" } else { "false" })),
            _ => None,
        }
    }

    /// The kind of value, for messages: "a string", "an object" and so on.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Null => "null",
            Self::Bool(_) => "a boolean",
            Self::Number(_) => "a number",
            Self::String(_) => "a string",
            Self::List(_) => "an array",
            Self::Object(_) => "an object",
            Self::Blob(_) => "a blob",
            Self::Stream(_) => "a stream",
        }
    }

    fn totals(&self) -> Totals {
        let inline = |size| Totals { size, memory: size_of::<Self>(), ..Totals::default() };
        let allocated =
            |size| Totals { memory: size_of::<Self>() + ALLOCATION + size, ..inline(size) };
        match self {
            Self::Null | Self::Bool(true) => inline(4),
            Self::Bool(false) => inline(5),
            Self::Number(number) => inline(number_length(number)),
            Self::String(text) => allocated(text.len() + 2),
            Self::List(items) => items.0.totals,
            Self::Object(members) => members.0.totals,
            Self::Blob(blob) => {
                Totals { has_blob: true, ..allocated(blob.store.len() + blob.digest.len()) }
            }
            Self::Stream(_) => Totals { has_stream: true, ..inline(4) },
        }
    }
}

fn number_length(number: &Number) -> usize {
    match number.as_u64() {
        Some(whole) => whole.checked_ilog10().map_or(1, |log| log as usize + 1),
        None => number.to_string().len(),
    }
}

impl PartialEq for Value {
    /// Structural equality. `1` equals `1.0`, but not `"1"`.
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Null, Self::Null) => true,
            (Self::Bool(a), Self::Bool(b)) => a == b,
            (Self::Number(a), Self::Number(b)) => {
                a == b || (a.is_f64() != b.is_f64() && a.as_f64() == b.as_f64())
            }
            (Self::String(a), Self::String(b)) => a == b,
            (Self::List(a), Self::List(b)) => a[..] == b[..],
            (Self::Object(a), Self::Object(b)) => a.len() == b.len() && a.iter().eq(b.iter()),
            (Self::Blob(a), Self::Blob(b)) => a == b,
            (Self::Stream(a), Self::Stream(b)) => a == b,
            _ => false,
        }
    }
}

impl From<bool> for Value {
    fn from(flag: bool) -> Self {
        Self::Bool(flag)
    }
}

impl From<u64> for Value {
    fn from(number: u64) -> Self {
        Self::Number(number.into())
    }
}

impl From<i64> for Value {
    fn from(number: i64) -> Self {
        Self::Number(number.into())
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::String(text.into())
    }
}

impl From<String> for Value {
    fn from(text: String) -> Self {
        Self::String(text.into())
    }
}

impl From<BlobRef> for Value {
    fn from(blob: BlobRef) -> Self {
        Self::Blob(Arc::new(blob))
    }
}

impl<T: Into<Value>> From<Option<T>> for Value {
    fn from(value: Option<T>) -> Self {
        value.map_or(Self::Null, Into::into)
    }
}
