//! The controls of the wizard that stand for the flags in the server's findings.

use coffer_mgmt_api::StartImport;

use crate::{parts, text};

/// Makes messages name the controls for this kind of import, while the calling view is mounted.
pub(super) fn register(request: &StartImport) {
    let mut all =
        vec![("--rename", text::imports_rename()), ("--rename OLD=NEW", text::imports_rename())];
    if request.packages.is_some() {
        all.extend([
            ("--skip", text::imports_skip()),
            ("--format", text::format()),
            ("--into", text::imports_into()),
            ("--suite", text::imports_suites()),
            ("--public", text::imports_public()),
            ("--allow-private-upstream", text::imports_private_upstream()),
        ]);
    } else {
        all.extend([
            ("--delete", text::imports_delete()),
            ("--source-wins", text::imports_source_wins()),
            ("--follow", text::imports_source_wins()),
            ("--finish", text::imports_finish()),
            ("--accept-differences", text::imports_accept()),
            ("--apply-lifecycle", text::imports_lifecycle()),
            ("--ignore-etags", text::imports_ignore_etags()),
            ("--keep", text::imports_keep()),
            ("--keep-bucket", text::imports_keep_buckets()),
            ("--delete-bucket", text::imports_delete_buckets()),
            ("--root-user", text::minio_import_root()),
            ("--skip", text::minio_import_skip()),
            ("--skip-user", text::minio_import_skip()),
        ]);
    }
    for (flag, label) in all {
        // What follows a colon explains the control, and would not fit into a sentence.
        parts::flag(flag, label.split(':').next().unwrap_or_default().to_owned());
    }
}
