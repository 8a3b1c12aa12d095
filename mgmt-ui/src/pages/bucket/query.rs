//! The listing's filters, sort order and columns, as URL parameters and as an API request.

use coffer_mgmt_api::{SearchObjects, SortBy};
use coffer_types::Timestamp;

use super::Place;
use crate::address::Address;
use crate::{browser, size_input};

/// How the search text is compared with names.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Matching {
    #[default]
    Contains,
    Start,
    Suffix,
    /// The key continues with exactly this text, which needs no scan.
    Prefix,
}

/// What is searched for. Sizes and dates are kept as typed, so that the form can show them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Filters {
    pub(super) text: String,
    pub(super) matching: Matching,
    pub(super) recursive: bool,
    pub(super) min_size: String,
    pub(super) max_size: String,
    pub(super) from: String,
    pub(super) to: String,
}

impl Filters {
    pub(super) fn read(address: Address) -> Self {
        let value = |name| address.value(name).unwrap_or_default();
        Self {
            text: value("q"),
            matching: match value("match").as_str() {
                "prefix" => Matching::Prefix,
                "start" => Matching::Start,
                "suffix" => Matching::Suffix,
                _ => Matching::Contains,
            },
            recursive: address.value("recursive").is_some(),
            min_size: value("minSize"),
            max_size: value("maxSize"),
            from: value("from"),
            to: value("to"),
        }
    }

    pub(super) fn parameters(&self) -> [(&'static str, &str); 7] {
        let matching = match self.matching {
            Matching::Contains => "",
            Matching::Prefix => "prefix",
            Matching::Start => "start",
            Matching::Suffix => "suffix",
        };
        [
            ("q", &self.text),
            ("match", matching),
            ("recursive", flag(self.recursive)),
            ("minSize", &self.min_size),
            ("maxSize", &self.max_size),
            ("from", &self.from),
            ("to", &self.to),
        ]
    }

    pub(super) fn starting_with(prefix: &str) -> Self {
        let matching = if prefix.is_empty() { Matching::Contains } else { Matching::Prefix };
        Self { text: prefix.to_owned(), matching, ..Self::default() }
    }

    /// Whether the text is a prefix. Names within one folder have no slash, so text with one is
    /// taken for a path.
    pub(super) fn is_prefix(&self) -> bool {
        self.matching == Matching::Prefix || (!self.recursive && self.text.contains('/'))
    }

    /// The text without the spaces that come with pasting. An exact prefix may end in one.
    pub(super) fn pattern(&self) -> &str {
        if self.matching == Matching::Prefix { &self.text } else { self.text.trim() }
    }

    /// Whether a size or a date is set.
    pub(super) fn has_range(&self) -> bool {
        [&self.min_size, &self.max_size, &self.from, &self.to].iter().any(|it| !it.is_empty())
    }

    /// Whether some keys under the listed prefix may be left out.
    pub(super) fn is_selective(&self) -> bool {
        self.has_range() || !(self.pattern().is_empty() || self.is_prefix())
    }
}

/// A column or decoration that can be switched on and off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Column {
    Type,
    Size,
    Modified,
    Thumbnail,
}

impl Column {
    pub(super) const ALL: [Self; 4] = [Self::Type, Self::Size, Self::Modified, Self::Thumbnail];

    fn parameter(self) -> &'static str {
        match self {
            Self::Type => "type",
            Self::Size => "size",
            Self::Modified => "modified",
            Self::Thumbnail => "thumbnail",
        }
    }
}

const DEFAULT_COLUMNS: &str = "name,size,modified";

/// How the table is sorted and what it shows. It is kept from folder to folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Layout {
    pub(super) sort: SortBy,
    pub(super) descending: bool,
    /// Comma-separated. It always has `name`, so that it is never empty.
    columns: String,
}

impl Default for Layout {
    fn default() -> Self {
        Self { sort: SortBy::Name, descending: false, columns: DEFAULT_COLUMNS.to_owned() }
    }
}

impl Layout {
    pub(super) fn read(address: Address) -> Self {
        Self {
            sort: match address.value("sort").as_deref() {
                Some("size") => SortBy::Size,
                Some("modified") => SortBy::Modified,
                _ => SortBy::Name,
            },
            descending: address.value("desc").is_some(),
            columns: address.value("columns").unwrap_or_else(|| DEFAULT_COLUMNS.to_owned()),
        }
    }

    pub(super) fn parameters(&self) -> [(&'static str, &str); 3] {
        let sort = match self.sort {
            SortBy::Name => "",
            SortBy::Size => "size",
            SortBy::Modified => "modified",
        };
        let columns = if self.columns == DEFAULT_COLUMNS { "" } else { &self.columns };
        [("sort", sort), ("desc", flag(self.descending)), ("columns", columns)]
    }

    pub(super) fn shows(&self, column: Column) -> bool {
        self.columns.split(',').any(|name| name == column.parameter())
    }

    pub(super) fn toggled(&self, column: Column) -> Self {
        let shown = Column::ALL.into_iter().filter(|it| self.shows(*it) != (*it == column));
        let names: Vec<_> = ["name"].into_iter().chain(shown.map(Column::parameter)).collect();
        Self { columns: names.join(","), ..*self }
    }

    /// The layout after a click on a column's header.
    pub(super) fn sorted_by(&self, sort: SortBy) -> Self {
        Self { sort, descending: self.sort == sort && !self.descending, ..self.clone() }
    }
}

/// The value of a boolean URL parameter.
pub(super) fn flag(is_set: bool) -> &'static str {
    if is_set { "yes" } else { "" }
}

/// Whether `place` needs a scan. Otherwise a plain listing, which is much cheaper, is enough.
pub(super) fn needs_search(place: &Place) -> bool {
    let is_sorted = place.layout.sort != SortBy::Name || place.layout.descending;
    let is_filtered = place.filters.is_selective() || place.filters.recursive;
    is_sorted || is_filtered || place.deleted || place.as_of.is_some()
}

/// The search request for `place`.
pub(super) fn search(place: &Place) -> SearchObjects {
    let filters = &place.filters;
    let text_if = |matching| {
        let applies = filters.matching == matching && !filters.is_prefix();
        Some(filters.pattern().to_owned()).filter(|text| applies && !text.is_empty())
    };
    let end_of_day = local_time(&filters.to, "23:59:59.999");
    SearchObjects {
        prefix: place.listed(),
        recursive: filters.recursive,
        contains: text_if(Matching::Contains),
        name_prefix: text_if(Matching::Start),
        suffix: text_if(Matching::Suffix),
        min_size: size_input::parse(&filters.min_size),
        max_size: size_input::parse(&filters.max_size),
        modified_after: local_time(&filters.from, "00:00:00"),
        modified_before: end_of_day.map(|end| Timestamp::from_millis(end.as_millis() + 1)),
        sort: place.layout.sort,
        descending: place.layout.descending,
        as_of: place.as_of,
        deleted: place.deleted && place.as_of.is_none(),
        cursor: place.after.clone(),
    }
}

fn local_time(date: &str, time: &str) -> Option<Timestamp> {
    if date.is_empty() { None } else { browser::time_in(&format!("{date}T{time}")) }
}
