//! Texts for share links.

texts! {
    shared_links = "Share links";
    shared_links_about = "Links that let people without an account download or upload files.";
    shared_links_empty = "No share links. Open a bucket and choose Share on a file or a folder.";
    shared_links_open_buckets = "Go to buckets";
    share_action = "Share";
    share_title(name) = "Share {name}";
    share_create = "Create link";
    share_access = "Recipients can";
    share_access_download = "View and download files";
    share_access_upload = "Upload files only";
    share_upload_about = "Recipients can add files. They cannot see or replace existing ones.";
    share_version_about = "The link always serves this version.";
    share_expires_after = "Expires after";
    share_one_hour = "1 hour";
    share_one_day = "1 day";
    share_days(count) = "{count} days";
    share_password = "Password (optional)";
    share_password_help = "Send it separately from the link.";
    share_max_downloads = "Download limit (optional)";
    share_max_downloads_help = "The link stops working after this many downloads.";
    share_max_downloads_folder_help = "Each file and each zip counts as one download.";
    share_max_files = "File limit (optional)";
    share_max_size = "Total size limit in MiB (optional)";
    share_limit_invalid = "Enter a whole number from 1 to 4294967295, or leave it empty";
    share_created = "Link created";
    share_link = "Share link";
    share_shown_once(time) = "Copy the link now: it is not shown again. It expires on {time}.";
    share_manage = "Manage share links";
    share_qr_code = "QR code of the link";
    share_private_host = "This link uses a private address.";
    share_private_host_why = "It only works on this machine or network. To share with others, an \
        administrator must set `s3.url` to the public S3 endpoint.";
    share_presign = "Create presigned URL instead";
    share_presign_help = "A plain S3 URL: not revocable, no password or limit, 7 days at most.";
    share_presigned = "Presigned URL (not revocable)";
    share_presigned_about(key, time) = "It has no password or download limit, and works until \
        {time} unless access key {key} is disabled.";
    share_column_item = "Shared item";
    share_column_type = "Type";
    share_column_creator = "Created by";
    share_column_usage = "Usage";
    share_column_expires = "Expires";
    share_column_status = "Status";
    share_kind_file = "File";
    share_kind_version = "File version";
    share_kind_folder = "Folder";
    share_kind_upload = "Upload";
    share_with_password(kind) = "{kind}, password";
    share_no_limit = "No download limit";
    share_of(used, limit) = "{used} of {limit}";
    share_downloads(amount) = "Downloads: {amount}";
    share_uploads(files, size) = "Files: {files}; {size}";
    share_expires_on(time) = "Expires {time}";
    share_active = "Active";
    share_limit_reached = "Limit reached";
    share_unavailable = "Unavailable";
    share_revoke = "Revoke";
    share_revoke_named(name) = "Revoke the link to {name}";
    share_revoke_denied = "You do not have permission to revoke this link.";
    share_revoke_question = "Revoke this link?";
    share_revoke_why = "It stops working immediately. This cannot be undone. No files are deleted.";
    share_revoke_confirm = "Revoke link";
}
