//! Uploads that are canceled, lose a response or stay incomplete, and the trays that show them.

#[test]
fn the_console_reports_what_was_stored() {
    super::plays("interrupted_uploads", 6);
}
