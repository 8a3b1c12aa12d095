//! Texts for the overview, drives, backups, metrics, the audit log, settings and packages.

texts! {
    // The state of the server.
    all_is_well = "Healthy";
    some_writes_fail = "Degraded: some writes are failing";
    something_is_damaged = "Degraded: corrupted data found";
    nothing_is_written = "Failed: read-only until restart";
    it_is_stopping = "Shutting down";
    state_unknown = "Status unknown";
    server_online = "Online";
    no_news = "Unavailable";
    up(time) = "Uptime: {time}";
    last_start(milliseconds) = "last startup took {milliseconds} ms";
    check_storage = "Online, but the storage needs attention";

    // The checklist.
    checklist = "Finish the setup";
    checklist_progress(done, all) = "{done} of {all} done";
    checklist_dismiss = "Dismiss";
    checklist_done = "Done";
    checklist_open = "To do";
    checklist_key = "Save the store key";
    checklist_key_why = "Without it, a backup restores no users, access keys or encrypted objects. \
        Make a backup with a passphrase, or keep the key off the drives. The server cannot see a \
        copy that you made yourself.";
    checklist_backup = "Schedule a backup";
    checklist_backup_why = "Set `backup.target` and `backup.schedule`.";
    checklist_tls = "Turn on TLS";
    checklist_tls_why = "Set `tls.cert` or `acme.domains`. Behind a proxy with TLS, set `s3.url` \
        and `management.url`.";
    checklist_alerts = "Send alerts somewhere";
    checklist_alerts_why = "Choose a webhook or a mail address, so that you hear of a failure \
        when you are not looking.";

    // An offline drive.
    offline_since = "Offline since";
    offline_for(time) = "Offline for {time}";
    drive_rebuild = "Start of rebuild";
    rebuild_starts_in(time) = "Rebuild starts in {time}";
    rebuild_started(ago) = "Rebuild started {ago}";
    rebuild_unscheduled = "No rebuild is scheduled";
    rebuild_unscheduled_why = "Not scheduled: too few drives remain, or rebuilds are paused.";

    // Figures.
    usable_free = "free for objects";
    raw_capacity(total) = "Raw capacity: {total}";
    failed_of(failed, all, seconds) = "{failed} of {all} failed in {seconds} s";
    capacity = "Capacity";
    free_of(free, total) = "{free} free of {total}";
    objects_take(size) = "Used {size}";
    others_take(size) = "Other files {size}";
    store_takes(objects, overhead) = "Objects {objects}; indexes, WAL and deleted data {overhead}";
    free(size) = "Free {size}";
    not_soon = "Not full within 5 years";
    no_forecast = "Forecast after 24 hours";
    requests = "Requests";
    per_second = "/s";
    answer_time = "Latency (p99)";
    p99_why = "99% of requests were at least this fast";
    no_requests = "No requests in the last minute";
    largest_buckets = "Largest buckets";
    this_store = "Summary";
    all_versions = "Total size, all versions";
    version = "Version";
    unknown = "Not available.";

    // Packages.
    packages_why = "Your own packages and images, and caches of other registries.";
    find_package = "Search packages";
    no_packages = "No packages yet. Set up a client for a repository, then publish.";
    description = "Description";
    repositories = "Repositories";
    repository = "Repository";
    no_repositories = "No repositories yet. Create one for each package format.";
    none_for_you = "You do not have access to any repository. Ask an administrator.";
    repository_url = "URL";
    repository_rules = "Lowercase letters, digits and hyphens, for example tools.";
    format = "Format";
    plain_files = "Generic files";
    cargo = "Rust crates (cargo)";
    npm = "JavaScript (npm)";
    pypi = "Python (PyPI)";
    oci = "Container images (OCI)";
    maven = "Java (Maven and Gradle)";
    go_modules = "Go modules";
    helm = "Helm charts";
    debian = "Debian packages (apt)";
    rpm = "RPM packages (dnf)";
    nuget = ".NET (NuGet)";
    conda = "Conda packages";
    huggingface = "Models and data sets (Hugging Face)";
    everybody_reads = "Public: allow anonymous read access";
    set_up = "Set up";
    set_up_this(name) = "Set up {name}";
    set_up_why = "These commands need an access key in your environment. See the Connect page.";
    this_package = "Details";
    install = "Install";
    owners = "Owners";
    readme = "README";
    tags = "Tags";
    tag = "Tag";
    published = "Published";
    available = "Available";
    files = "Files";
    history = "History";
    digest = "Digest";
    does_to(does, version) = "{does}: {version}";
    yank = "Yank";
    yanked = "Yanked";
    undo_yank = "Undo yank";
    reason = "Reason";
    yank_why = "Projects that pin this version can still install it. Others resolve to another \
        version or see a warning.";
    package_goes = "This version can no longer be installed. You can restore it for a limited \
        time.";
    kept_until(time) = "Restorable until {time}";
    bring_back = "Restore";
    read_key = "Read-only key";
    read_key_why = "The key can only read the packages in this repository that you can read.";

    // Alerts.
    what_needs_you = "Alerts";
    nothing_needs_you = "No alerts";
    one_thing_needs_you = "1 alert";
    things_need_you(count) = "{count} alerts";
    writes_refused = "Some writes are rejected.";
    damaged(count) = "Corrupted objects: {count}.";
    damaged_why = "These objects cannot be read. All other objects are available.";
    check_drive = "Check the entire drive";
    check_why = "Stop the server, then run this command with the data directory as DRIVE. It \
        changes nothing, lists all corrupted data and suggests a fix.";
    drive_full(percent) = "Storage is {percent}% full.";
    drive_full_why = "Uploads will fail when it is full.";
    free_space = "Free up space";
    empty_bucket = "Delete all objects under a prefix";
    empty_why = "The command asks for confirmation. Freed space is reused for new objects, but df \
        does not show it as free.";
    not_encrypted = "This connection is not encrypted.";
    not_encrypted_why = "Your session can be intercepted on the network. Configure a TLS \
        certificate.";
    certificate_alert = "Certificate alert.";
    certificate_help = "Check the DNS records, the firewall and the ACME settings. The server retries every hour, and after a restart.";
    clock_alert = "Check the server's clock.";
    clock_help = "If the clock is wrong, correct it: objects and retentions get their dates from \
        it. If it is right, there is nothing to do, and this alert ends after 24 hours.";
    set_up_tls = "Set up TLS";
    tls_certificate = "In coffer.toml, with your certificate";
    tls_or_proxy = "Then restart the server. Alternatively, terminate TLS at a reverse proxy and \
        mark it as trusted:";
    tls_proxy = "In coffer.toml, with the proxy's IP address";
    one_copy = "No redundancy.";
    one_copy_why = "If the drive fails, all data is lost.";
    restore_paused = "This restored store is paused.";
    restore_paused_why = "It sends no notifications or alerts, and its rules delete and move nothing. \
        Unless this is a rehearsal, check the lifecycle and clean-up rules, and resume it.";
    restore_resume = "Resume";
    backup_needs_you = "Check your backups.";
    policy_alert(count) = "Problems in stored policies: {count}.";
    policy_alert_why = "They may allow more than intended, or deny less.";
    policy_alert_help = "Open each policy, role, bucket or access key, and correct what its warnings name.";
    keys_unused(count) = "Unused access keys: {count}.";
    keys_unused_why = "They have not been used for 90 days. Disable or delete those you no longer \
        need.";
    show_keys = "View access keys";

    // Metrics.
    metrics_why = "Drag across a chart to zoom in. Times are in your local time zone.";
    range = "Time range";
    last_hour = "Last hour";
    last_day = "Last 24 hours";
    last_month = "Last 30 days";
    operation = "Operation";
    all = "All";
    show_as = "View";
    charts = "Charts";
    table = "Table";
    errors = "Errors";
    client_errors = "Client (4xx)";
    server_errors = "Server (5xx)";
    throughput = "Throughput";
    sent = "Sent";
    received = "Received";
    latency = "Latency";
    server_errors_total = "Server errors";
    cpu_chart = "Server CPU (100% is one core)";
    cpu = "CPU time";
    memory_chart = "Server memory";
    memory = "Resident";
    disk_chart = "Disk I/O";
    disk_written = "Disk writes";
    disk_read = "Disk reads";
    used_chart = "Disk space";
    reset_zoom = "Reset zoom";
    p50 = "p50";
    p99 = "p99";
    seconds = "Seconds";
    period(seconds, time) = "{seconds} s interval starting at {time}";
    not_measured(time) = "No data at {time}";
    no_periods = "No data for this time. The first data point appears 10 seconds after startup.";

    // The audit.
    audit_why = "Changes, sign-ins and denied requests in this account. Times are in your local \
        time zone.";
    download_lines = "Export as JSON Lines";
    not_saved = "the browser could not save the file: use `coffer audit list --json`";
    topic = "Category";
    audit_writes = "Object writes";
    audit_credentials = "Self-service credentials";
    audit_file_behind = "The audit file is behind";
    audit_source_ip = "Source IP";
    identity = "Users, keys, policies";
    refusals = "Denied requests";
    target = "Target";
    audit_resource = "Resource";
    since = "From";
    until = "To";
    time = "Time";
    session = "Session";
    request = "Request ID";
    refused = "Denied";
    refused_times(count) = "Denied {count} times";
    details_of(action, target) = "{action} on {target}: details";
    anonymous = "Anonymous";
    the_server = "Server startup";
    before = "Before";
    after = "After";
    nothing_so_far = "No results so far. Go to the next page to search older entries.";

    // Drives.
    drives_why = "Each drive is a directory on the server, ideally on its own disk.";
    show_drives = "View nodes and drives";
    drive_path = "Path";
    redundancy_degraded = "Degraded: redundancy is reduced or not verified yet";
    usable_space_why = "After parity and reserves";
    drain_needs_no_space = "The other drives need no additional space.";
    protection = "Redundancy";
    writes_stopped = "Writes have stopped: too few drives are online.";
    writes_would_stop = "Writes stop if one more drive fails.";
    writes_continue(count) = "Without stopping writes: {count}.";
    parity_withheld(usual) = "Not enough free space for parity {usual}. Parity increases once the \
        data would fill at most half of the capacity.";
    indexes_verifying = "Verifying the indexes after startup.";
    indexes_verifying_why(percent) = "About {percent}% done. Requests are served meanwhile. Scrubs, \
        backups and drains wait.";
    writes_slowed = "Writes are slowed down.";
    writes_slowed_why = "They arrive faster than the index can be updated. More memory for the \
        page cache, or faster drives, would help.";
    redundancy_scanning = "Counting";
    at_last_count = "Redundancy level";
    full_parity = "Full redundancy";
    less_parity = "Reduced redundancy";
    last_copy = "No redundancy";
    lost = "Unreadable";
    mover = "Rebuild and rebalance.";
    mover_pace(percent) = "Throttle: {percent}%.";
    mover_paused = "Rebuild and rebalance are paused.";
    pace_why = "The limit applies while clients are active. Objects without redundancy are always \
        rebuilt at full speed. The throttle also applies to packing small objects, which saves space.";
    set_pace = "Set throttle";
    share_of_time = "Throttle";
    paused = "Paused";
    moved_since_start = "Completed since startup";
    took = "Duration";
    moving = "Moving data.";
    so_far(done, all) = "{done} of {all}.";
    pace(rate, left) = "{rate}/s, {left} remaining.";
    drive(slot) = "Drive {slot}";
    in_service = "Online";
    slow = "Slow";
    catching_up = "Rebuilding";
    drive_missing = "Offline";
    read_only = "Read-only";
    hung = "Unresponsive";
    leaving = "Draining";
    drive_holds = "Used";
    flush_takes = "Sync latency";
    damaged_fragments = "Corrupted shards";
    add_drive = "Add drive";
    add_drive_why = "An empty directory, for example /mnt/e. It replaces an offline drive, or data \
        is rebalanced onto it. Redundancy is not reduced in the meantime.";
    drain = "Drain";
    drain_drive(path) = "Drain {path}";
    drain_why(size) = "It holds {size} of data and parity, and is removed without downtime. \
        Objects are re-encoded for the remaining drives, so these can grow by more or less than \
        that.";
    parity_then(before, after) = "Drives that can fail without data loss: {before} now, {after} \
        afterwards.";
    gets_about = "Estimated increase";
    keep = "Cancel drain";
    keep_drive(path) = "Cancel drain of {path}";
    scrub_now = "Start scrub";
    scrubbing = "Verifying all data.";
    scrub_waiting = "The scrub begins once the indexes are verified.";
    scrubbed(when) = "Last full scrub: {when}.";
    not_scrubbed = "No scrub has completed yet.";
    scrub_found(count) = "Corruption errors found: {count}.";

    // Backups.
    backups_why = "Incremental point-in-time backups of the entire server.";
    back_up = "Create backup";
    last_scrub = "Last scrub";
    unreadable_objects = "Unreadable objects";
    unreadable_objects_why = "Their bytes are damaged, lost, or on nodes and drives that are \
        offline. Bring those back, repair the objects from a backup, or delete them.";
    unreadable_versions = "Affected versions";
    none_unreadable = "No object is known to be unreadable. A scrub finds hidden damage.";
    none_unreadable_here = "None in this part of the store.";
    repair_from_backup = "Repair from a backup";
    repair_why = "Its unreadable versions get their bytes from the newest backup, and keep their IDs.";
    repair_started = "The repair has started.";
    last_backup = "Last backup";
    next_backup = "Next backup";
    no_schedule = "Not scheduled";
    no_backups = "No backups.";
    no_schedule_why = "The setting is backup.schedule";
    in_time(duration) = "In {duration}";
    backups_vanished = "The target is missing or empty.";
    backups_vanished_why(time) = "A backup was written to it at {time}. Check that it is mounted.";
    backups_kept = "Backups kept";
    backup_number = "Backup";
    backup_added = "Added to target";
    backup_activity = "Jobs since startup";
    backup_damaged = "Incomplete or corrupt";
    backup_has_no_buckets = "This backup has no buckets.";
    verify = "Verify";
    target_why = "A directory on the server, for example /mnt/backup, or s3://bucket/prefix.";
    passphrase = "Passphrase";
    passphrase_why = "Set a passphrase to include the encrypted store key. Otherwise, keep a copy \
        of store.key.";
    backup_passphrase_again = "Repeat the passphrase";
    backup_passphrases_differ = "The passphrases do not match.";
    backup_change_passphrase = "Replace the last passphrase";
    backup_take_over = "Take over the target";
    backup_take_over_why = "For a target that was emptied, or that another copy of this store has \
        used. The backups of that copy are then pruned.";
    backups_in(target) = "Backups in {target}";
    backups_verify_in(target) = "Verify the backups in {target}";
    backups_show = "Show backups";
    key_kept_at = "Copy of the store key";
    key_kept_at_why = "Without a passphrase, say once where you keep a copy. That ends the alert.";
    tiers_kept_at = "Copy of the data in tiers";
    tiers_kept_at_why = "If backups leave it out, say once where it is kept safe. That ends the alert.";
    restore_passphrase_why = "Needed only for encrypted objects from another store.";
    remote = "S3 endpoint";
    remote_why = "The endpoint for s3:// targets, for example https://s3.example.com.";
    remote_bucket_why = "The endpoint is saved only if the key can list this bucket or prefix.";
    remote_test_and_save = "Test and save";
    its_secret = "Secret key";
    restore_from(number) = "Restore from backup {number}";
    restore_why = "Empty for the same name. Existing objects are not overwritten.";
    key_prefix = "Prefix";
    other_name = "Restore as";

    // Settings.
    settings_why = "The configuration that the server was started with. Open a setting to see how to change it.";
    find_setting = "Search settings";
    value = "Value";
    not_set = "Not set";
    the_default = "Default";
    set_by(source) = "Set by {source}";
    set_instead(source, default) = "Set by {source} (default: {default})";
    settings_changed = "Changed";
    settings_storage = "Storage and keys";
    settings_network = "Network and TLS";
    settings_identity = "Identity providers";
    settings_logs = "Logs and traces";
    settings_packages = "Registries and mail";
}
