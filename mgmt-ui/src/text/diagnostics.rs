//! Texts for live requests and diagnostics.

texts! {
    live_requests = "Live requests";
    live_requests_why = "S3, registry and share link requests on all nodes, as they finish.";
    trace_pause = "Pause";
    trace_resume = "Resume";
    slower_than = "Slower than";
    trace_starting = "Starting";
    trace_recording = "Recording";
    trace_gap = "With interruptions";
    trace_rows(count) = "The last {count} are listed";
    trace_errors_why = "4xx and 5xx";
    trace_dropped = "Dropped";
    trace_dropped_why = "Above 1,000/s on a node";
    trace_empty = "No matching request yet.";
    trace_request = "Request";
    trace_error = "Error";
    trace_account = "Account";

    diagnostics = "Diagnostics";
    diagnostics_why = "Find out why something fails or is slow.";
    proxy_check = "Proxy";
    proxy_check_why = "Compares what this browser sends with what reaches the server, and uploads \
        16 MiB to find a size limit. The command coffer doctor also checks the S3 port.";
    check_proxy = "Check my proxy";
    check_uploads = "Uploads";
    check_passed = "Passed";
    check_warning = "Warning";
    check_finding = "Finding";
    speed_test = "Speed";
    speed_test_why = "Measures each drive, the links between nodes, and S3 in a temporary bucket. \
        Other clients are slower for a few seconds per node.";
    run_speed_test = "Run speed test";
    speed_write = "Write";
    speed_read = "Read";
    speed_s3 = "S3 from this browser";
    support_bundle = "Support bundle";
    support_bundle_why = "One JSON file with versions, health, settings, a day of metrics and the \
        results above. It has no secrets and no object contents, but names buckets, paths and hosts.";
    download_bundle = "Download bundle";
    bundle_not_saved = "the browser could not save the file: use `coffer doctor --bundle FILE`";
}
