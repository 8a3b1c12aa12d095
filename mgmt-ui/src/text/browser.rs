//! Texts for the object browser, uploads and jobs.

texts! {
    // Buckets.
    first_page = "First page";
    with_versions(objects, size) = "{objects}, {size}, versions are kept";
    without_versions(objects, size) = "{objects}, {size}";
    one_object = "1 object";
    some_objects(count) = "{count} objects";

    // Objects.
    find_object = "Find by name or path";
    show_deleted = "Show deleted";
    hide_deleted = "Hide deleted";
    selected(count) = "{count} selected";
    select_all = "Select all";
    select_none = "Select none";
    select(name) = "Select {name}";
    delete_these(count) = "Delete what is selected ({count})?";
    can_be_restored = "Deleted objects can be restored from their versions.";
    gone_for_good = "Deleted objects cannot be restored.";
    folders_go_whole = "Folders go with everything in them, old versions too. That cannot be \
        restored.";
    nothing_here = "There is nothing here yet. Drop files on this page, or copy a folder:";

    jobs = "Jobs";

    // Uploads.
    upload_folder = "Upload folder";
    drop_here = "Drop files and folders here";
    uploads = "Uploads";
    uploads_done = "Uploads done";
    pause = "Pause";
    go_on = "Go on";
    and_others(name, count) = "{name} and {count} more";
    bytes_of(sent, total) = "{sent} of {total}";
    files_of(done, total) = "{done} of {total} done";
    speed(rate, left) = "{rate}/s, {left} left";
    sent_again(why) = "{why} Trying again.";
    taken(names) = "Already there: {names}. What is replaced is lost, unless versions are kept.";
    keep_both = "Keep both";
    replace = "Replace";
    skip = "Skip";
    too_large_for_proxy = "a proxy before the server refuses requests of this size: raise its limit, \
        as client_max_body_size of nginx";
    unreadable_file = "the file cannot be read: it was changed or removed since it was chosen";
}
