//! A bound on untrusted Markdown, for the console's previews and the registries' READMEs.

/// The most table cells, by a rough upper estimate, in the text that the parser is given.
const PARSED_CELLS_MAX: usize = 200_000;

/// The start of `source` that is safe to parse.
///
/// The parser pads the short rows of all tables before it yields its first event, so a small text
/// can make it allocate gigabytes. This counts each line as wide as the widest one of its block.
pub fn with_bounded_tables(source: &str) -> &str {
    let (mut end, mut columns, mut cells) = (0, 0, 0);
    for line in source.split_inclusive(['\n', '\r']) {
        let ends_crlf = line == "\n" && source[..end].ends_with('\r');
        if !ends_crlf {
            let is_blank = line.trim_matches([' ', '\t', '\n', '\r']).is_empty();
            columns = if is_blank { 0 } else { line.matches('|').count().max(columns) };
            cells += columns;
        }
        if cells > PARSED_CELLS_MAX {
            break;
        }
        end += line.len();
    }
    &source[..end]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_rows_count_as_wide_as_their_header() {
        for newline in ["\n", "\r\n", "\r"] {
            let header = format!("{}{newline}", "|".repeat(1_000));
            let padded = header.clone() + &format!("x{newline}").repeat(1_000);
            assert_eq!(with_bounded_tables(&padded).matches('x').count(), 199);
            let separate = header + newline + &format!("x{newline}").repeat(1_000);
            assert_eq!(with_bounded_tables(&separate), separate);
        }
    }
}
