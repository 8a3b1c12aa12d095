//! Reads CSV, TSV, JSON and JSON Lines into a bounded table for a preview. Values are shown as they
//! are written: numbers and dates are never converted.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::io::Cursor;

use crate::json_source::{self, Member};

/// The most rows of a table.
const ROWS_MAX: usize = 500;
/// The most columns of a table.
const COLUMNS_MAX: usize = 50;
/// The most characters of a cell; a longer one ends in an ellipsis.
const CELL_MAX: usize = 500;
/// How many records are examined to find the delimiter and the header.
const SAMPLE: usize = 50;
/// In ascending priority. A comma is also a decimal separator, so it loses a tie.
const DELIMITERS: [u8; 4] = *b"|,;\t";

/// The start of a table.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Table {
    /// What precedes the table in the file, such as a title.
    pub(crate) preamble: Vec<String>,
    /// The column names; empty for a column without one.
    pub(crate) header: Vec<String>,
    /// Each row has one cell per column.
    pub(crate) rows: Vec<Vec<String>>,
    /// The number of rows in the text, including those that were left out.
    pub(crate) total_rows: usize,
    /// The number of columns, including those that were left out.
    pub(crate) total_columns: usize,
}

impl Table {
    /// Sets the header, and gives all rows the same number of cells.
    fn finish<'a>(mut self, header: impl IntoIterator<Item = &'a str>) -> Self {
        let width = self.total_columns.min(COLUMNS_MAX);
        self.header = header.into_iter().take(width).map(cell).collect();
        for row in self.rows.iter_mut().chain([&mut self.header]) {
            row.resize(width, String::new());
        }
        self
    }
}

fn cell(value: &str) -> String {
    match value.char_indices().nth(CELL_MAX) {
        Some((end, _)) => format!("{}…", &value[..end]),
        None => value.to_owned(),
    }
}

/// Reads delimited text. The delimiter is detected, unless Excel's `sep=;` line names it.
pub(crate) fn delimited(text: &str) -> Table {
    let (delimiter, text) =
        declared_delimiter(text).unwrap_or_else(|| (detect_delimiter(text), text));
    let titles = preamble_length(&records(text, delimiter).take(SAMPLE).collect::<Vec<_>>());
    let mut records = records(text, delimiter);
    let title = |record: csv::StringRecord| {
        let separator = char::from(delimiter);
        let line = record.iter().collect::<Vec<_>>().join(&separator.to_string());
        cell(line.trim_end_matches(separator))
    };
    let preamble = records.by_ref().take(titles).map(title).collect();
    let header = records.next().unwrap_or_default();
    let mut table = Table { preamble, total_columns: header.len(), ..Table::default() };
    for record in records {
        table.total_rows += 1;
        if table.rows.len() < ROWS_MAX {
            table.total_columns = table.total_columns.max(record.len());
            table.rows.push(record.iter().take(COLUMNS_MAX).map(cell).collect());
        }
    }
    table.finish(&header)
}

/// How many records precede the header. Titles and export details fill at most half as many
/// columns as a typical row.
fn preamble_length(sample: &[csv::StringRecord]) -> usize {
    let filled = |record: &csv::StringRecord| {
        let last = record.iter().enumerate().filter(|(_, value)| !value.trim().is_empty()).last();
        last.filter(|_| !record[0].starts_with("# ")).map_or(0, |(column, _)| column + 1)
    };
    let mut widths: Vec<_> = sample.iter().map(filled).collect();
    widths.sort_unstable();
    let typical = widths.get(widths.len() / 2).copied().unwrap_or_default();
    let Some(first_wide) = sample.iter().position(|record| filled(record) * 2 > typical) else {
        return 0;
    };
    // If the first wide record is data, the one before it is a header that lacks some names.
    let is_data = first_wide + 1 == sample.len() || sample[first_wide].iter().any(is_figure);
    match first_wide.checked_sub(1) {
        Some(previous) if is_data && filled(&sample[previous]) > 0 => previous,
        _ => first_wide,
    }
}

/// Whether a value starts with a digit and is not a year, which often names a column.
fn is_figure(value: &str) -> bool {
    let value = value.trim();
    let is_year =
        value.get(..4).is_some_and(|start| matches!(start.parse::<u16>(), Ok(1900..2100)));
    value.starts_with(|first: char| first.is_ascii_digit()) && !is_year
}

/// The delimiter of a leading `sep=` line, and the text after that line.
fn declared_delimiter(text: &str) -> Option<(u8, &str)> {
    let (line, rest) = text.split_once('\n')?;
    match line.trim_matches('"').strip_prefix("sep=")?.as_bytes() {
        [delimiter] => Some((*delimiter, rest)),
        _ => None,
    }
}

/// The delimiter that splits the most records into the same number of fields.
fn detect_delimiter(text: &str) -> u8 {
    let score = |delimiter: &u8| {
        let mut records_by_width = BTreeMap::<usize, usize>::new();
        for record in records(text, *delimiter).take(SAMPLE).filter(|record| record.len() > 1) {
            *records_by_width.entry(record.len()).or_default() += 1;
        }
        records_by_width.into_values().max()
    };
    DELIMITERS.into_iter().max_by_key(score).unwrap_or(b',')
}

/// The records that are not blank.
fn records(text: &str, delimiter: u8) -> impl Iterator<Item = csv::StringRecord> {
    let mut builder = csv::ReaderBuilder::new();
    builder.delimiter(delimiter).has_headers(false).flexible(true);
    // Reading cannot fail: the text is UTF-8, in memory, and records may have any length.
    let records =
        builder.from_reader(Cursor::new(repair_quotes(text, delimiter))).into_records().flatten();
    records.filter(|record| record.iter().any(|value| !value.trim().is_empty()))
}

/// Rewrites the two kinds of field that the reader gets wrong. After spaces, it takes an opening
/// quote literally. And it lets a quote that is only text, as in TSV, swallow the rows after it.
fn repair_quotes(text: &str, delimiter: u8) -> String {
    let ends = [char::from(delimiter), '\n', '\r'];
    let is_padding = |letter| letter == ' ' && delimiter != b' ';
    // Any delimiter counts, so that a wrong guess of it does not split quoted fields.
    let is_end = |byte: u8| DELIMITERS.contains(&byte) || ends.contains(&char::from(byte));
    let (mut rest, mut repaired) = (text, String::with_capacity(text.len()));
    while !rest.is_empty() {
        let unpadded = rest.trim_start_matches(is_padding);
        let quoted = quoted_length(unpadded).filter(|length| {
            unpadded[*length..].trim_start_matches(is_padding).bytes().next().is_none_or(is_end)
        });
        if quoted.is_some() {
            rest = unpadded;
        }
        let skipped = quoted.unwrap_or_default();
        let (field, after) =
            rest.split_at(rest[skipped..].find(ends).map_or(rest.len(), |at| skipped + at));
        if quoted.is_none() && field.starts_with('"') {
            repaired.extend(["\"", &field.replace('"', "\"\""), "\""]);
        } else {
            repaired.push_str(field);
        }
        let mut after = after.chars();
        repaired.extend(after.next());
        rest = after.as_str();
    }
    repaired
}

/// The length of the quoted value at the start of `text`, with both of its quotes.
fn quoted_length(text: &str) -> Option<usize> {
    let mut rest = text;
    // An escaped quote is two quotes, so it reads like one quoted value after another.
    while let Some(inside) = rest.strip_prefix('"') {
        rest = inside.split_once('"')?.1;
    }
    (rest.len() < text.len()).then_some(text.len() - rest.len())
}

/// The text is neither JSON nor JSON Lines.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct InvalidJson {
    /// The line of the first error, counted from 1.
    pub(crate) line: usize,
}

/// Reads JSON or JSON Lines. Each item of an array, or each line, is a row. A single object is one
/// row per member, unless it wraps one array of objects, as API responses do.
pub(crate) fn json(text: &str) -> Result<Table, InvalidJson> {
    let (mut rest, mut values) = (text, Vec::new());
    while let Some(value) = json_source::next_value(&mut rest) {
        values.push(value.map_err(|error| {
            let lines_before = text[..text.len() - rest.len()].matches('\n').count();
            InvalidJson { line: lines_before + error.line() }
        })?);
    }
    let [only] = values[..] else { return Ok(json_rows(&values)) };
    let Some(members) = json_source::members(only) else {
        return Ok(json_rows(&json_source::items(only).unwrap_or(values)));
    };
    let is_rows = |member: &&Member| {
        member.value.strip_prefix('[').is_some_and(|items| items.trim_start().starts_with('{'))
    };
    let (arrays, others): (Vec<_>, Vec<_>) = members.iter().partition(is_rows);
    if let [array] = arrays[..]
        && others.len() <= SAMPLE
    {
        let line = |member: &Member| cell(&format!("{}: {}", member.key, json_cell(member.value)));
        let mut preamble: Vec<_> = others.into_iter().map(line).collect();
        preamble.push(cell(&format!("{}:", array.key)));
        let items = json_source::items(array.value).unwrap_or_default();
        return Ok(Table { preamble, ..json_rows(&items) });
    }
    let row = |member: &Member| vec![cell(&member.key), json_cell(member.value)];
    let rows = members.iter().take(ROWS_MAX).map(row).collect();
    let table = Table { rows, total_rows: members.len(), total_columns: 2, ..Table::default() };
    Ok(table.finish([]))
}

/// One row per value. Columns are the keys of objects in order of appearance, and the positions of
/// arrays.
fn json_rows(values: &[&str]) -> Table {
    let mut table = Table { total_rows: values.len(), ..Table::default() };
    let mut columns = BTreeMap::<String, usize>::new();
    for value in values.iter().take(ROWS_MAX) {
        let members =
            json_source::members(value).unwrap_or_else(|| match json_source::items(value) {
                Some(items) => {
                    let numbered = items.into_iter().enumerate();
                    numbered
                        .map(|(index, value)| Member { key: format!("[{index}]"), value })
                        .collect()
                }
                None => vec![Member { key: String::new(), value }],
            });
        let mut row = Vec::new();
        for Member { key, value } in members {
            let next = columns.len();
            let column = *columns.entry(key).or_insert(next);
            if column < COLUMNS_MAX {
                row.resize(row.len().max(column + 1), String::new());
                row[column] = json_cell(value);
            }
        }
        table.rows.push(row);
    }
    table.total_columns = columns.len();
    let mut header = vec![""; columns.len()];
    for (name, column) in &columns {
        header[*column] = name;
    }
    table.finish(header)
}

/// A string without its quotes and escapes; any other value as it is written, on one line.
fn json_cell(value: &str) -> String {
    let one_line = |_| value.lines().map(str::trim).collect::<Vec<_>>().join(" ");
    cell(&serde_json::from_str(value).unwrap_or_else(one_line))
}
