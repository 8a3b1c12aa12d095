//! Texts for the bucket list, a bucket's settings and the object panel.

texts! {
    // The bucket list.
    bucket_created = "Created";
    bucket_private = "Private";
    bucket_shared = "Shared";
    bucket_objects_can_be_public = "Objects can be public";
    bucket_public = "Public";
    bucket_name_label = "Bucket name";
    bucket_created_unversioned(why) = "the bucket was created, but versioning was not enabled: {why}";
    buckets_filter_all = "All";
    buckets_no_match = "No buckets match your search and filters.";
    buckets_no_match_yet = "No matches so far. The search continues on the next page.";
    buckets_previous_page = "Previous page";
    buckets_select(name) = "Select {name}";
    buckets_select_all = "Select all buckets on this page";
    buckets_delete_selected(count) = "Delete selected ({count})";
    buckets_delete_title = "Delete the selected buckets?";
    buckets_delete_about = "Only empty buckets are deleted. This cannot be undone.";
    buckets_not_deleted(failed, total, first) =
        "{failed} of {total} could not be deleted. First error: {first}";

    // Permissions and confirmations.
    bucket_requires(action) = "Requires the {action} permission.";
    bucket_type_to_confirm(phrase) = "Type {phrase} to confirm";
    bucket_confirmation_differs(phrase) = "Enter exactly: {phrase}";
    bucket_cannot_undo = "This cannot be undone.";

    // Versioning.
    bucket_versioning = "Versioning";
    bucket_versioning_is(state) = "Versioning: {state}";
    bucket_versioning_off = "Disabled";
    bucket_versioning_enabled = "Enabled";
    bucket_versioning_suspended = "Suspended";
    bucket_enable_versioning = "Enable versioning";
    bucket_suspend_versioning = "Suspend versioning";
    bucket_suspend_title(name) = "Suspend versioning for {name}?";
    bucket_suspend_about = "Existing versions are kept. Objects that you upload from now on cannot \
        be restored after they are overwritten or deleted.";
    bucket_versioning_about = "Versioning keeps overwritten and deleted objects so that you can \
        restore them. Once enabled, it can be suspended but not disabled.";
    bucket_versioning_enabled_about = "Overwritten and deleted objects are kept as noncurrent \
        versions, which use storage until you delete them.";
    bucket_versioning_suspended_about = "Versions created while versioning was enabled are kept. \
        Any other version is lost when its object is overwritten or deleted.";

    // Public access.
    bucket_public_access = "Public access";
    bucket_public_read = "Public read access";
    bucket_is_public = "This bucket is public: its policy grants access without signing in.";
    bucket_has_public_repository = "This bucket holds a public package repository, whose packages \
        anyone can download; its policy is not public.";
    bucket_is_blocked = "This bucket is not public, and public bucket policies are blocked.";
    bucket_is_not_public = "This bucket is not public, but a bucket policy could make it public.";
    bucket_make_public = "Make public";
    bucket_make_public_title(name) = "Make {name} public?";
    bucket_make_public_about = "Anyone who can reach this server will be able to download objects \
        without signing in. Block public access is turned off, and the policy changes as follows.";
    bucket_others_apply = "Other statements in the policy also allow access to any principal. They \
        take effect too, so review them first.";
    bucket_block_public = "Block public access";
    bucket_block_public_title(name) = "Block public access to {name}?";
    bucket_block_public_about = "Anonymous requests will be denied. Block public access is turned \
        on, and the policy changes as follows. Share links and public repositories keep working.";
    bucket_others_blocked = "Other statements that allow access to any principal are kept. While \
        one of them is public, the policy grants nothing outside this account.";

    // The bucket policy.
    bucket_policy_title = "Bucket policy";
    bucket_policy_about = "A bucket policy allows or denies access to this bucket, in addition to \
        the policies of your users. Save an empty policy to delete it.";
    bucket_no_policy = "This bucket has no policy.";
    bucket_edit_policy = "Edit policy";
    bucket_add_public_read = "Add public read statement";
    bucket_policy_requires = "Requires the s3:GetBucketPolicy and s3:PutBucketPolicy permissions.";
    bucket_policy_invalid = "the policy must be valid JSON with a Statement element; fix it first";
    bucket_policy_changed = "the policy was changed by someone else; cancel and try again";

    // Who has access.
    bucket_who_has_access = "Who has access";
    bucket_user_or_account = "User or account";
    bucket_permissions = "Permissions";
    bucket_may_list = "List";
    bucket_may_read = "Read";
    bucket_may_write = "Write";
    bucket_limited_access = "Limited to specific prefixes or actions";
    bucket_users_about = "Permissions apply at the top level of the bucket, and can differ by \
        prefix. A user's access keys have at most that user's permissions. Root keys have full \
        access unless the bucket policy denies it.";
    bucket_acl_is_public = "The bucket's ACL also grants access to the public.";
    bucket_policy_grants(names) = "The bucket's policy or ACL grants access to: {names}.";

    // Emptying and deleting.
    bucket_empty_or_delete = "Empty or delete";
    bucket_is_empty = "The bucket is empty.";
    bucket_content(objects, size) = "Objects: {objects}. Total size: {size}.";
    bucket_content_versioned(objects, versions, markers, size) = "Objects: {objects}. Noncurrent \
        versions: {versions}. Delete markers: {markers}. Total size: {size}.";
    bucket_empty = "Empty bucket";
    bucket_empty_title(name) = "Empty bucket {name}?";
    bucket_empty_about = "Emptying permanently deletes all objects, versions and incomplete uploads.";
    bucket_reclaiming(versions, size) = "Reclaiming space: {size} so far (versions: {versions}).";
    bucket_delete = "Delete bucket";
    bucket_delete_title(name) = "Delete bucket {name}?";
    bucket_delete_about = "Deleting removes the empty bucket and its settings. Any account can then \
        reuse its name.";
    bucket_not_empty = "The bucket is not empty. Empty it first; if you just did, wait until its \
        space has been reclaimed.";

    // The object panel.
    panel_invalid_key = "Invalid object key";
    panel_not_found = "This object does not exist, or has been deleted.";
    panel_noncurrent = "This is a noncurrent version.";
    panel_show_current = "Show the current version";
    panel_sections = "Object";
    download = "Download";
    panel_share = "Share";
    panel_rename = "Rename";
    panel_details = "Details";
    panel_exact_size(size, bytes) = "{size} ({bytes} bytes)";
    panel_etag = "ETag";
    panel_composite_checksum(algorithm) = "{algorithm} (composite)";
    panel_parts = "Parts";
    panel_storage_class = "Storage class";
    panel_key = "Key";
    panel_s3_uri = "S3 URI";
    panel_url = "Object URL";
    panel_copy(what) = "Copy {what}";

    // Tiers.
    panel_tier = "Tier";
    panel_in_tier(class) = "In the tier {class}, and read from there.";
    panel_tier_restoring = "Being restored from its tier.";
    panel_tier_restored(time) = "Restored to the drives until {time}.";
    panel_tier_restore = "Restore from tier";
    panel_tier_extend = "Change days";
    panel_tier_about = "On the drives, the object is fast to read and survives an outage of the \
        tier. It returns to the tier when the days have passed.";
    panel_tier_days = "Days from now";
    panel_tier_bad_days = "enter a whole number of days";

    // Metadata.
    panel_metadata = "Metadata";
    panel_no_metadata = "This object has no metadata.";
    panel_edit_metadata = "Edit metadata";
    panel_metadata_about = "Saving copies the object onto itself, which updates its last-modified \
        time. With versioning enabled, it creates a new version.";
    panel_user_metadata = "User-defined metadata (x-amz-meta-)";
    panel_add_metadata = "Add metadata";
    panel_metadata_key(row) = "Key {row}";
    panel_metadata_value(row) = "Value {row}";
    panel_remove = "Remove";
    panel_remove_row(row) = "Remove row {row}";
    panel_duplicate_key(name) = "the metadata key \"{name}\" is used more than once";

    // Access and events.
    panel_readers = "Who can read this object";
    panel_anyone = "Anyone, without signing in";
    panel_possible_readers(names) = "The bucket policy may also allow: {names}.";
    panel_readers_about = "Root keys can too, unless the bucket policy denies it, and so can anyone \
        with a share link. This applies to the current version; conditions are evaluated for \
        your address and the current time.";
    panel_events = "Events";
    panel_no_events = "No recent events for this object.";
    panel_more_events = "The audit log may have older events.";
    panel_events_about = "Events include share links and denied requests. Successful reads and \
        writes are recorded only in the access log, if it is enabled.";
    panel_open_audit = "Open the audit log";
    panel_anonymous = "Anonymous";
    panel_denied = "Denied";

    // Previews.
    preview_title = "Preview";
    preview_expand = "Full width";
    preview_collapse = "Back to the object list";
    preview_none = "No preview is available for this type.";
    preview_as_text = "View as text";
    preview_unsupported = "Your browser cannot display this file. Download it instead.";
    preview_binary = "This object contains binary data. Download it instead.";
    preview_compressed = "this compressed object is too large to preview; download it instead";
    preview_empty = "This object is empty.";
    preview_truncated = "Only the first 1 MiB was read.";
    preview_excerpt = "Only the start of this document is formatted. Show source has the rest.";
    preview_guessed_encoding = "The text is not UTF-8, and is shown as Windows-1252.";
    preview_source = "Show source";
    preview_invalid_json(line) = "Shown as text because of invalid JSON on line {line}.";
    preview_rows(count) = "Rows: {count}.";
    preview_first_rows(shown, total) = "Showing the first {shown} of {total} rows.";
    preview_first_columns(shown, total) = "Showing the first {shown} of {total} columns.";
    preview_entries(count) = "Entries: {count}.";
    preview_first_entries(count) = "Showing the first {count} entries. The archive may have more.";
    preview_edit = "Edit text";
    preview_content = "Content";
    preview_read_only = "Only uncompressed UTF-8 text of up to 1 MiB with consistent line endings \
        can be edited here.";
    preview_edit_conflict = "the object was changed by someone else; copy your text, then cancel \
        to load the current version";

    // Versions.
    version_id = "Version ID";
    version_not_enabled = "Versioning is disabled for this bucket. Enable it in Settings to keep \
        previous versions.";
    version_total_one(size) = "1 version, {size}";
    version_total(count, size) = "{count} versions, {size} in total";
    version_current = "Current";
    version_marker = "Delete marker";
    version_marker_about = "A delete marker holds no data. While it is the current version, the \
        object appears deleted. To get the object back, restore a version.";
    version_newest = "Newest versions";
    version_older = "Older versions";
    version_select(time) = "Select the version of {time}";
    version_compare = "Compare";
    version_comparison(old, new) = "Changes from {old} to {new}";
    version_compare_binary = "only text can be compared";
    version_restore_title = "Restore this version?";
    version_restore_suspended = "Versioning is suspended. If this object has a version with the ID \
        null, restoring overwrites it permanently.";
    version_delete = "Delete permanently";
    version_delete_selected(count) = "Delete selected versions ({count})";
    version_delete_one = "Permanently delete this version?";
    version_delete_many(count) = "Permanently delete {count} versions?";
    version_previous_becomes_current = "The newest remaining version becomes the current one.";
}
