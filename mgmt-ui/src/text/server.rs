//! Texts for the overview, drives, backups, metrics, the audit log, settings and packages.

texts! {
    // The state of the server.
    all_is_well = "Everything is served and safe to restart";
    some_writes_fail = "Reads work, some writes do not";
    something_is_damaged = "Something is damaged; the rest is served";
    nothing_is_written = "Nothing is written until the next start";
    it_is_stopping = "The server is stopping";
    state_unknown = "The state of the server is not known";
    no_news = "No answer";
    up(time) = "Up {time}";
    last_start(milliseconds, changes) =
        "last start took {milliseconds} ms, {changes} changes replayed";

    // Figures.
    capacity = "Capacity";
    free_of(total) = "free of {total}";
    objects_take(size) = "Objects {size}";
    others_take(size) = "Other files {size}";
    free(size) = "Free {size}";
    not_soon = "not full within five years";
    no_forecast = "forecast after the first day";
    requests = "Requests";
    per_second = "/s";
    in_the_last(count, seconds) = "{count} in the last {seconds} s";
    failed_requests(count) = "{count} failed";
    answer_time = "Answer time, p99";
    p99_why = "99 of 100 answers took no longer";
    no_requests = "No requests in the last minute";
    largest_buckets = "Largest buckets";
    this_store = "This store";
    all_versions = "All versions";
    version = "Version";
    unknown = "Could not be read.";

    // Packages.
    packages_why = "What cargo, npm, pip, docker and curl publish to this store.";
    find_package = "Find a package";
    no_packages = "Nothing is published yet. Set up a client for a repository, then publish.";
    more_packages = "There are more. Type more of the name.";
    description = "Description";
    repositories = "Repositories";
    repository = "Repository";
    no_repositories = "There is no repository yet. Create one for each format that you publish.";
    none_for_you = "There is no repository that you may use. An administrator can create one.";
    repository_rules = "Small letters, digits and hyphens, such as tools.";
    format = "Format";
    plain_files = "Plain files";
    cargo = "Rust crates (cargo)";
    npm = "JavaScript (npm)";
    pypi = "Python (pypi)";
    oci = "Container images (oci)";
    everybody_reads = "Public: everybody may read it, without signing in";
    set_up = "Set up";
    set_up_this(name) = "Set up {name}";
    set_up_why = "These lines expect an access key in your shell, as the page Connect shows.";
    this_package = "This package";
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
    yank_why = "Whoever has chosen this version still gets it. Others are led to another one, or \
        warned.";
    package_goes = "Nobody can install it then. It can be brought back for a while.";
    kept_until(time) = "Kept until {time}";
    bring_back = "Bring back";
    read_key = "Read-only key";
    read_key_why = "It may read every package of this repository that you may read, and nothing else.";

    // What needs a person.
    what_needs_you = "What needs you";
    nothing_needs_you = "Nothing needs you";
    one_thing_needs_you = "1 thing needs you";
    things_need_you(count) = "{count} things need you";
    writes_refused = "Some writes are refused.";
    damaged(count) = "Damaged objects: {count}.";
    damaged_why = "What is damaged cannot be read any more. Everything else can.";
    check_drive = "Look at the whole drive";
    check_why = "Stop the server, then run this with its folder for DRIVE. It only reads, lists \
        everything that is damaged, and says what helps.";
    drive_full(percent) = "The drive is {percent} % full.";
    drive_full_why = "When it is full, nothing more can be stored.";
    free_space = "Free space";
    empty_bucket = "Delete everything below a prefix";
    empty_why = "It asks first. The space is used again for new objects; df does not show that.";
    not_encrypted = "This connection is not encrypted.";
    not_encrypted_why = "Anybody on the way can read your session. Give the server a certificate.";
    set_up_tls = "Set up TLS";
    tls_certificate = "In coffer.toml, with your certificate";
    tls_or_proxy = "Then start the server again. Or let a proxy encrypt, and say that it can be \
        trusted:";
    tls_proxy = "In coffer.toml, with the address of the proxy";
    not_protected = "Not everything is protected.";
    one_copy = "One drive is one copy.";
    one_copy_why = "There is no backup: if it dies, the store is gone.";
    backup_needs_you = "The backup needs you.";
    keys_unused(count) = "Unused access keys: {count}.";
    keys_unused_why = "Nobody has used them for 90 days. Whoever finds one can use it.";
    show_keys = "Show keys";

    // Metrics.
    metrics_why = "S3 requests, kept over restarts. Times are those of this browser.";
    range = "Range";
    last_hour = "Last hour";
    last_day = "Last day";
    last_month = "Last 30 days";
    operation = "Operation";
    all = "All";
    show_as = "Show as";
    charts = "Charts";
    table = "Table";
    errors = "Errors";
    client_errors = "Client (4xx)";
    server_errors = "Server (5xx)";
    throughput = "Throughput";
    sent = "Sent";
    received = "Received";
    latency = "Answer time";
    p50 = "p50";
    p99 = "p99";
    seconds = "Seconds";
    period(seconds, time) = "Figures of {seconds} s from {time}";
    not_measured(time) = "Nothing was measured at {time}";
    no_periods = "The first figures come ten seconds after the start.";

    // The audit.
    audit_why = "Who changed what in this account, who signed in, and what was refused. Times are \
        those of this browser.";
    download_lines = "Download as JSON lines";
    not_saved = "the browser could not save the file: use `coffer audit --json`";
    topic = "Topic";
    identity = "People, keys, policies";
    refusals = "Refusals";
    target = "Target";
    since = "From";
    until = "Until";
    time = "Time";
    session = "Session";
    request = "Request";
    refused = "Refused";
    refused_times(count) = "Refused {count} times";
    details_of(action, target) = "{action} on {target}: details";
    anonymous = "Not signed in";
    the_server = "The server, at its start";
    before = "Before";
    after = "After";
    nothing_so_far = "Nothing matches so far. The next page searches older entries.";

    // Drives.
    drives_why = "Each is a folder on the server's machine, best on a device of its own.";
    show_drives = "Show drives";
    protection = "Protection";
    may_be_lost(count) = "Everything survives the loss of any {count} of these drives.";
    writes_stopped = "Writes have stopped: too few drives are in service.";
    writes_would_stop = "Writes stop if one more drive fails.";
    writes_continue(count) = "Drives that may fail without stopping writes: {count}.";
    parity_withheld(usual) = "The store is too full for parity {usual}. It rises once the store would be at most half full with it.";
    shared_device = "Some drives are on the same disk, and would fail together.";
    room_for(size) = "Room for more with full parity: {size}.";
    drive_away_why = "Bring it back, or add an empty folder in its place.";
    lacks_room = "No drive has room for what has to move: add one.";
    counting = "Counting.";
    counting_why = "The figures below may be out of date.";
    at_last_count = "At the last count";
    full_parity = "Full parity";
    less_parity = "Less parity";
    last_copy = "Last copy";
    lost = "Unreadable";
    mover = "Healing, draining and balancing";
    mover_pace(percent) = "They take {percent} % of the time while clients are served.";
    mover_paused = "They are paused.";
    pace_why = "Last copies are always healed at full speed.";
    set_pace = "Set the pace";
    share_of_time = "Share of the time";
    paused = "Paused";
    moved_since_start = "Moved since the start";
    took = "Took";
    moving = "Moving shards.";
    so_far(done, all) = "{done} of {all}.";
    pace(rate, left) = "{rate} a second, {left} left.";
    drive(slot) = "Drive {slot}";
    in_service = "In service";
    slow = "Slow";
    catching_up = "Catching up";
    drive_missing = "Missing";
    read_only = "Read-only";
    hung = "Hung";
    leaving = "Leaving";
    drive_holds = "Stored";
    flush_takes = "A flush takes";
    damaged_fragments = "Damaged";
    add_drive = "Add a drive";
    add_drive_why = "An empty folder, such as /mnt/e. It takes the place of a missing drive, or gets \
        its share of what is stored. Nothing is less safe meanwhile.";
    drain = "Drain";
    drain_drive(path) = "Drain {path}";
    drain_why(size) = "Its {size} move to the other drives while requests go on. Then it leaves.";
    parity_then(before, after) = "Drives that may be lost: {before} with it, {after} without.";
    gets_about = "Gets about";
    keep = "Keep";
    keep_drive(path) = "Keep {path}";
    scrub = "Scrub";
    scrub_now = "Scrub now";
    scrubbing = "Reading everything.";
    scrubbed(when) = "Everything was read {when}.";
    not_scrubbed = "No scrub has read everything yet.";
    scrub_found(count) = "Damaged extents: {count}.";

    // Backups.
    backups_why = "Each has the whole store at one moment. Only what is new is copied.";
    back_up = "Back up";
    last_scrub = "Last scrub";
    last_backup = "Last good backup";
    next_backup = "Next backup";
    no_schedule = "Not planned: set backup.schedule";
    no_backups = "There is no backup yet.";
    verify = "Verify";
    target_why = "A folder on the server's machine, such as /mnt/backup, or s3://bucket/prefix.";
    passphrase = "Passphrase";
    passphrase_why = "With one, the store key goes along. Otherwise keep a copy of store.key.";
    remote = "S3 endpoint";
    remote_why = "Where s3:// targets are, such as https://s3.example.com.";
    its_secret = "Secret";
    restore_from(number) = "Restore from backup {number}";
    restore_why = "Nothing that is there is replaced. coffer restore brings a whole store back.";
    key_prefix = "Prefix";
    other_name = "Under another name";

    // Settings.
    settings_why = "What this server was started with. They cannot be changed here.";
    find_setting = "Find a setting";
    value = "Value";
    to_change = "To change it";
    not_set = "Not set";
    the_default = "The default";
    set_by(source) = "From {source}";
    set_instead(source, default) = "From {source}, instead of {default}";
}
