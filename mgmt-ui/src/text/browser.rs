//! Texts for the object browser, uploads and jobs.

texts! {
    // The listing.
    first_page = "First page";
    previous_page = "Previous page";
    parent_folder = "Parent folder";
    go_to_path = "Go to path";
    go_to_path_help = "An S3 URI, or a path from the root of this bucket.";
    go_to_path_submit = "Go";
    object_path = "Path";
    choose_columns = "Columns";
    column_type = "Type";
    column_thumbnails = "Thumbnails for images up to 1 MiB";
    type_folder = "Folder";
    size_in_bytes(count) = "{count} bytes";
    show_deleted = "Show deleted";
    look_for_deleted = "Look for deleted objects to restore";
    no_objects = "No objects";
    allowed_folders = "Folders you have access to";
    how_to_upload = "Drop files or folders on this page, or upload them with the AWS CLI:";
    upload_only = "You can upload to this bucket, but not list its objects.";
    upload_limited = "You cannot list this bucket, and uploads may be limited to certain folders.";
    needs_permission(action) = "Requires the {action} permission.";

    // Search.
    search_objects = "Search by name or paste an S3 URI";
    search_filters = "Filters";
    search_clear = "Clear filters";
    match_name = "Name match";
    match_contains = "Contains";
    match_start = "Starts with";
    match_prefix = "Exact key prefix";
    match_suffix = "Ends with";
    search_scope = "Search in";
    search_this_folder = "This folder";
    search_all_below = "All subfolders";
    search_subfolders = "Search subfolders too";
    search_min_size = "Minimum size";
    search_max_size = "Maximum size";
    search_invalid_size = "Enter a size such as 500, 10 KB or 1.5 GiB. Until then it is ignored.";
    search_modified_from = "Modified from";
    search_modified_to = "Modified until";
    search_no_match = "No objects match your search.";
    search_scanned(count) = "Objects searched: {count}.";
    search_stopped(count, key) = "Searched {count} objects, up to {key}. There may be more matches.";
    search_sorted_in_part(count, key) =
        "Only the {count} objects up to {key} are sorted here. The rest follow on later pages.";
    search_refresh = "Refresh";
    search_continue = "Continue search";

    // Selecting and counting.
    selection = "Selection";
    selection_clear = "Clear";
    select_page = "Select all on this page";
    select_row(name) = "Select {name}";
    select_everything = "Select all under this prefix";
    select_exactly_one = "Select exactly one object or folder.";
    selected_rows(count) = "{count} selected";
    selected_everything(count) = "All selected: {count}";
    selected_all_but(rows, count) = "All but {rows} selected: {count}";
    selection_except(count) = "except {count} that you deselected";
    whole_bucket = "All objects in the bucket";
    counting = "Counting…";
    counted_so_far(count) = "{count} so far…";
    count_failed(why) = "Count unavailable: {why}";
    count_of_one_object(size) = "1 object, {size}";
    count_of_objects(count, size) = "{count} objects, {size}";
    with_previous_versions(size) = "{size} including previous versions";
    count_of_versions(versions, markers, size) =
        "Versions: {versions} ({size}). Delete markers: {markers}.";
    name_and_more(name, count) = "{name} and {count} more";
    done_of_total(done, total) = "{done} of {total} done";
    zip_too_many(count) =
        "{count} separate items are too many for one zip file: select fewer, or select their folder";

    // New folder, rename, copy and move.
    new_folder = "New folder";
    new_folder_name = "Folder name";
    new_folder_exists = "A folder with this name already exists.";
    object_name_rules = "A name cannot be empty, . or .., and cannot contain a slash.";
    rename_action = "Rename";
    rename_object = "Rename object";
    rename_folder = "Rename folder";
    rename_new_name = "New name";
    rename_help = "Previous versions stay under the old name.";
    rename_unchanged = "Enter a different name.";
    rename_exists = "An object with this name already exists.";
    rename_folder_exists = "A folder with this name already exists. To merge the two, open this \
        folder and move its contents.";
    move_action = "Move";
    move_objects = "Move objects";
    copy_objects = "Copy objects";
    destination_bucket = "Destination bucket";
    destination_folder = "Destination folder";
    destination_folder_help = "Choose a folder below or type a new one. Leave empty for the root.";
    destination_more_folders = "There may be more folders. Type the start of a name to find one.";
    destination_is_source = "The objects are already in this folder.";
    destination_is_public = "The destination bucket is public.";
    destination_may_be_public = "It is not known whether the destination bucket is public.";
    destination_public_effect = "In a public bucket, anyone may be able to download these objects \
        without signing in.";
    on_conflict = "If an object already exists";
    conflict_skip = "Skip it";
    conflict_replace = "Replace it";
    versioning_is_suspended = "Versioning is suspended.";
    write_while_suspended = "Uploading, editing, replacing or moving an object permanently deletes \
        its version with the ID null, even if that is an older version.";

    // Delete.
    delete_objects = "Delete objects";
    delete_adds_markers = "Versioning is enabled, so this only adds delete markers. To get the \
        objects back, use Undo, Show deleted or Rewind.";
    delete_while_suspended = "Versioning is suspended. Objects and older versions uploaded while \
        it was off or suspended are deleted permanently. This cannot be undone.";
    delete_is_final = "This bucket has no versioning. Deleting cannot be undone.";
    delete_may_be_final = "Unless the bucket has versioning enabled, deleting cannot be undone.";
    delete_all_versions = "Permanently delete all versions";
    delete_versions_denied(reason) = "You cannot delete versions permanently. {reason}";
    delete_versions_warning = "All versions and delete markers will be permanently deleted. This \
        cannot be undone.";
    delete_confirm(phrase) = "To confirm, type \"{phrase}\"";
    delete_confirm_mismatch = "The text does not match.";

    // Rewind and restore.
    rewind = "Rewind";
    rewind_about = "Browse this bucket as it was at an earlier time, then download or restore \
        objects. Rewinding changes nothing.";
    rewind_time = "Date and time (local)";
    rewind_future = "choose a time in the past";
    rewind_change = "Change time";
    rewind_exit = "Exit rewind";
    rewind_empty = "There were no objects here at that time.";
    rewound_to(time) = "Rewound to {time}.";
    rewound_read_only = "This view is read-only.";
    restore_all = "Restore all";
    restore_row(name) = "Restore {name}";
    restore_objects = "Restore objects";
    restore_as_of(time) = "The versions from {time} become the current versions. Objects created \
        since then are kept.";
    restore_deleted = "All deleted objects in this selection are restored from their most recent \
        version, however long ago they were deleted. To revert only one delete, use Undo on the \
        Jobs page.";

    // Jobs.
    jobs = "Jobs";
    jobs_about = "Copy, move, delete and restore operations. They continue if you close the console.";
    jobs_none = "No jobs found. Copying, moving, deleting or restoring objects starts one.";
    jobs_invalid_bucket = "Enter the full name of a bucket.";
    jobs_any = "All";
    jobs_view_all = "View all";
    job_column = "Job";
    job_progress = "Progress";
    job_started = "Started";
    job_delete_versions = "Permanently delete";
    job_running = "Running";
    job_succeeded = "Succeeded";
    job_partly_done = "Partly done";
    job_skipped_keys = "Skipped:";
    job_changed_nothing = "Nothing changed";
    job_canceled = "Canceled";
    job_interrupted = "Interrupted";
    job_to(source, destination) = "{source} to {destination}";
    job_to_replacing(source, destination) = "{source} to {destination}, replacing existing objects";
    job_except(source, count) = "{source} (all but {count})";
    job_at_least(count) = "At least {count}";
    job_as_of(source, time) = "{source} as of {time}";
    job_done_count(count) = "{count} done";
    job_skipped(count) = "{count} unchanged";
    job_skipped_existing(count) = "{count} skipped (name already in use, or source changed)";
    job_failed_count(count) = "{count} failed";
    job_started_in_part(started, total, reason) = "Jobs have already started for {started} of the \
        {total} selected items. Submit again to start the rest, which was rejected: {reason}";
    job_undo = "Undo";
    job_undo_id(id) = "Undo job {id}";
    job_undo_title = "Undo this delete?";
    job_undo_about = "Objects that existed when the job started and are deleted now are restored. \
        Objects that were uploaded since are not changed.";
    job_cancel_id(id) = "Cancel job {id}";
    job_failures = "Download failures";
    job_failures_id(id) = "Download failures of job {id}";
    job_repeat = "Repeat";
    job_repeat_id(id) = "Repeat job {id}";
    job_repeat_title = "Repeat this job?";
    job_repeat_about = "It runs on the objects that match now, including any added since.";
    job_replaces = "Objects with the same names at the destination are replaced. Unless versioning \
        is enabled there, this cannot be undone.";
    job_destination_suspended = "Versioning is suspended at the destination. Each object that is \
        written there permanently replaces its version with the ID null.";

    row_menu = "More actions";
    row_menu_empty = "You may only list this.";
}
