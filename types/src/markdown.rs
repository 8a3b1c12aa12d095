//! A bound on untrusted Markdown, for the console's previews and the registries' READMEs.

/// The most table cells, by a rough upper estimate, in the text that the parser is given.
const PARSED_CELLS_MAX: usize = 200_000;
/// The most open quotes and list items, by an upper estimate, summed over all lines.
const NESTED_LINES_MAX: usize = 1_000_000;

/// The start of `source` that is safe to parse. The parser reads all blocks before it yields its
/// first event, so a limit on events comes too late.
pub fn bounded(source: &str) -> &str {
    with_bounded_nesting(with_bounded_tables(source))
}

/// The parser visits every open quote and list item for each line, also for one that does not
/// repeat their markers. This counts each line as deep as the deepest one of its block.
fn with_bounded_nesting(source: &str) -> &str {
    let (mut end, mut depth, mut total, mut follows_blank) = (0, 0, 0, false);
    for line in source.split_inclusive(['\n', '\r']) {
        let ends_crlf = line == "\n" && source[..end].ends_with('\r');
        if !ends_crlf {
            let is_blank = line.trim_matches([' ', '\t', '\n', '\r']).is_empty();
            // After a blank line, only what a line continues stays open.
            let kept = if follows_blank && !is_blank { 0 } else { depth };
            depth = nesting(line).max(kept);
            total += depth;
            follows_blank = is_blank;
        }
        if total > NESTED_LINES_MAX {
            break;
        }
        end += line.len();
    }
    &source[..end]
}

/// At least as many as the quotes and list items that a line opens or continues, but for a last
/// empty item: each takes a `>` or a column of white space.
fn nesting(line: &str) -> usize {
    let weight = |byte| match byte {
        b'\t' => Some(4),
        b'>' | b' ' => Some(1),
        b'-' | b'*' | b'+' | b'.' | b')' | b'0'..=b'9' => Some(0),
        _ => None,
    };
    line.bytes().map_while(weight).sum()
}

/// The parser pads the short rows of all tables, so a small text can make it allocate gigabytes.
/// This counts each line as wide as the widest one of its block.
fn with_bounded_tables(source: &str) -> &str {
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
    fn lines_count_as_deep_as_the_markers_before_them() {
        for newline in ["\n", "\r\n", "\r"] {
            for marker in [">", "- ", "1. "] {
                let opening = format!("{}a{newline}", marker.repeat(10_000));
                let lazy = opening.clone() + &format!("x{newline}").repeat(1_000);
                assert_eq!(bounded(&lazy).matches('x').count(), 99);
                let blank = opening.clone() + &newline.repeat(1_000) + "x";
                assert!(!bounded(&blank).contains('x'));
                let closed = opening + newline + &format!("x{newline}").repeat(1_000);
                assert_eq!(bounded(&closed), closed);
            }
        }
    }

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
