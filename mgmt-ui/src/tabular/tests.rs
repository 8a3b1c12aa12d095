//! Tables as spreadsheets, scripts and APIs write them.

use super::*;
use crate::encoding;

/// The header and the rows, with `|` between cells.
fn lines(table: &Table) -> Vec<String> {
    [&table.header].into_iter().chain(&table.rows).map(|row| row.join("|")).collect()
}

fn from_bytes(bytes: &[u8]) -> Table {
    delimited(&encoding::decode(bytes, false).expect("text").text)
}

#[test]
fn delimiters_encodings_and_blank_rows_do_not_change_the_table() {
    let utf16: Vec<u8> = "\u{feff}city\tprice\r\nZürich\t1,5\r\nBern\t2,5\r\n"
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    for bytes in [
        "city,price\nZürich,\"1,5\"\nBern,\"2,5\"\n".as_bytes(),
        "\u{feff}city;price\r\nZürich;1,5\r\nBern;2,5".as_bytes(),
        "sep=;\ncity;price\nZürich;1,5\nBern;2,5\n".as_bytes(),
        "city,price\nZürich, \"1,5\"\nBern, \"2,5\"\n".as_bytes(),
        "city|price\rZürich|1,5\rBern|2,5\r".as_bytes(),
        "\n;\ncity;price\n\nZürich;1,5\n;\nBern;2,5\n;\n".as_bytes(),
        b"\"city\";\"price\"\n\"Z\xfcrich\";\"1,5\"\n\"Bern\";\"2,5\"\n",
        &utf16,
    ] {
        let table = from_bytes(bytes);
        assert_eq!(lines(&table), ["city|price", "Zürich|1,5", "Bern|2,5"], "{bytes:?}");
        assert_eq!((table.total_rows, table.preamble.len()), (2, 0));
    }
}

#[test]
fn titles_are_shown_above_the_table() {
    let table = delimited("Sales report,\n# exported, unsorted\n\na,b\n1,2\n3,4\n");
    assert_eq!(table.preamble, ["Sales report", "# exported, unsorted"]);
    assert_eq!(lines(&table), ["a|b", "1|2", "3|4"]);
    let table = delimited("Exported,2026-01-02\nRows,2\na,b,c,d\n1,2,3,4\n5,6,7,8\n");
    assert_eq!(table.preamble, ["Exported,2026-01-02", "Rows,2"]);
    assert_eq!(table.header, ["a", "b", "c", "d"]);
    assert_eq!(lines(&delimited(",a\n0,x\n")), ["|a", "0|x"]);
    assert_eq!(lines(&delimited("name\nx\ny\n")), ["name", "x", "y"]);
}

#[test]
fn a_header_that_lacks_names_is_not_a_title() {
    let table = delimited("name,note\na,1,2,3\nb,1,2,3\n");
    assert_eq!(lines(&table), ["name|note||", "a|1|2|3", "b|1|2|3"]);
    assert_eq!(lines(&delimited("address\nMain St, Oslo\n")), ["address|", "Main St| Oslo"]);
    assert_eq!(delimited("Sales\nregion,2025,2026\nnorth,1,2\n").preamble, ["Sales"]);
}

#[test]
fn a_quote_that_does_not_enclose_a_field_is_text() {
    let table = delimited("a\tb\n\"open\t1\n\"Hi\" again\t2\n\"x\ty\"\t3\n\"last\t4\n");
    assert_eq!(lines(&table), ["a|b", "\"open|1", "\"Hi\" again|2", "x\ty|3", "\"last|4"]);
    assert_eq!(lines(&delimited("\"a;b\",1\n\"c;d\",2\n")), ["a;b|1", "c;d|2"]);
}

#[test]
fn ragged_rows_and_quoted_line_breaks_lose_nothing() {
    let table = delimited("a,b\n1\n\"x\ny\",\"\"\"\",3\n");
    assert_eq!(lines(&table), ["a|b|", "1||", "x\ny|\"|3"]);
    assert_eq!(delimited(""), Table::default());
}

#[test]
fn tables_are_bounded_and_count_what_is_left_out() {
    let row = format!("{}{}\n", "x,".repeat(59), "y".repeat(600));
    let table = delimited(&row.repeat(701));
    assert_eq!((table.rows.len(), table.total_rows), (ROWS_MAX, 700));
    assert_eq!((table.header.len(), table.total_columns), (COLUMNS_MAX, 60));
    assert_eq!(cell(&"é".repeat(600)), "é".repeat(CELL_MAX) + "…");

    let objects: Vec<_> = (0..600).map(|number| format!("{{\"k{number}\": 1}}")).collect();
    let table = json(&objects.join("\n")).expect("valid");
    assert_eq!((table.rows.len(), table.total_rows), (ROWS_MAX, 600));
    assert!(table.rows.iter().all(|row| row.len() == COLUMNS_MAX));
    let deep = "[".repeat(100_000) + &"]".repeat(100_000);
    assert_eq!(json(&deep).expect("valid").total_rows, 1);
}

#[test]
fn json_keeps_key_order_and_numbers() {
    let first = r#"{"z": 12345678901234567890123, "a": "\u00e9"}"#;
    let second = r#"{"a": null, "m": [1.10]}"#;
    for text in [
        format!("[{first},\n{second}]"),
        format!("{first}\n\n{second}\n"),
        format!(r#"{{"count": 2, "items": [{first}, {second}]}}"#),
    ] {
        let table = json(&text).expect("valid");
        assert_eq!(lines(&table), ["z|a|m", "12345678901234567890123|é|", "|null|[1.10]"]);
    }
}

#[test]
fn other_json_shapes_are_tables_too() {
    let read = |text| lines(&json(text).expect("valid"));
    assert_eq!(read("{\"b\": {\n  \"c\": 1\n}, \"a\": 2}"), ["|", "b|{ \"c\": 1 }", "a|2"]);
    assert_eq!(read("[[1, 2], [3]]"), ["[0]|[1]", "1|2", "3|"]);
    assert_eq!(read("[1, \"x\"]"), ["", "1", "x"]);
}

#[test]
fn invalid_json_names_its_line() {
    assert_eq!(json("{\"a\": 1}\n{\"a\": 2}\n{\"a\": }\n"), Err(InvalidJson { line: 3 }));
    assert_eq!(json("[\n1,\n]"), Err(InvalidJson { line: 3 }));
    assert_eq!(json("// comment\n{}"), Err(InvalidJson { line: 1 }));
}
