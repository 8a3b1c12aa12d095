//! Texts for uploads.

texts! {
    upload_folder = "Upload folder";
    drop_here = "Drop files and folders here";
    uploads = "Uploads";
    uploads_finished = "Uploads finished";
    uploads_paused = "Uploads paused";
    uploads_canceled = "Uploads canceled";
    uploads_failed = "Uploads ended with errors";
    upload_canceling = "Canceling…";
    upload_count_skipped(count) = "{count} skipped";
    upload_count_failed(count) = "{count} failed";
    upload_count_canceled(count) = "{count} canceled";
    upload_outcome_unknown = "the request was interrupted, and it is unknown whether the file was stored";
    upload_pause = "Pause";
    upload_resume = "Resume";
    upload_parallel(count) = "Parallel requests: {count}";
    upload_bytes(sent, total) = "{sent} of {total}";
    upload_speed(rate, left) = "{rate}/s, {left} left";
    upload_retrying(why) = "{why} Retrying.";
    upload_retry_failed = "Retry failed uploads";
    upload_conflict(names) = "Already in the bucket: {names}. Replaced objects can be restored only \
        if versioning is enabled.";
    upload_keep_both = "Keep both";
    upload_replace = "Replace";
    upload_skip = "Skip";
    too_large_for_proxy = "a proxy rejects requests of this size: raise its limit, such as \
        client_max_body_size in nginx";
    upload_unreadable_entry = "the browser cannot read this file or folder";
    unreadable_file = "cannot read the file: it was changed or removed after you selected it";

    // Incomplete multipart uploads.
    incomplete_uploads = "Incomplete uploads";
    incomplete_uploads_about = "Their parts use space and count against the quota. To resume an \
        upload, upload the same file to the same folder again.";
    incomplete_uploads_none = "No incomplete uploads.";
    incomplete_upload_started = "Started";
    incomplete_upload_size = "Uploaded";
    incomplete_upload_size_unknown = "Unknown";
    incomplete_upload_abort = "Abort";
    incomplete_upload_abort_named(key) = "Abort the upload of {key}";
    incomplete_upload_abort_effect = "Its parts are deleted, and a client that is still uploading \
        fails. An existing object with this key is not changed.";
}
