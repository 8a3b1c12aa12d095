//! All texts of the console. What the server says is not among them: sentences, names and figures
//! are data, and stand in elements with `data-server`.
//!
//! With `?lang=test` in the address each text is a third longer and in brackets. So a text that is
//! missing here, or a place that is too narrow for another language, can be seen.

/// Declares texts; `{names}` are parameters.
macro_rules! texts {
    ($($name:ident $(($($value:ident),+))? = $text:literal;)+) => {
        $(pub(crate) fn $name($($($value: impl std::fmt::Display),+)?) -> String {
            shown(format_args!($text))
        })+
    };
}

texts! {
    // Pages and the shell.
    overview = "Overview";
    connect = "Connect";
    sessions = "Sessions";
    gallery = "Gallery";
    sections = "Sections";
    main = "Main";
    path = "Path";
    theme = "Theme";
    account = "Account";
    in_account(name) = "Account {name}";
    sign_out = "Sign out";
    not_found = "There is no such page";
    not_found_why = "The link may be old, or a letter is missing.";
    to_the_first_page = "To the first page";

    // Signing in.
    sign_in = "Sign in";
    user_or_key = "User or access key";
    password_or_secret = "Password or secret key";
    stay = "Stay signed in for 30 days";
    caps_lock = "Caps Lock is on";
    by_link = "Sign in with this link?";
    by_link_why = "It signs you in as whoever made it. Go on if that was you, or somebody you \
        trust.";
    lost_password = "No password yet, or lost it? On the server, run";

    // The first start.
    welcome = "Welcome";
    welcome_why = "Three answers, and the store is ready for its first object.";
    one_more_bucket = "Name a bucket, and get an access key that fills it.";
    your_name = "Your name";
    name_rules = "To sign in with: letters, digits and + = , . @ _ -";
    password = "Password";
    password_rules = "At least 12 characters.";
    first_bucket = "First bucket";
    bucket_rules = "3 to 63 small letters, digits, dots and hyphens, such as photos.";
    create = "Create";
    your_key = "Your access key";
    your_key_why = "Programs sign in with it. Its secret is shown only now: keep these lines, or \
        paste them into a shell at once.";
    saved = "I saved it: open the console";

    // Lines for a shell.
    lines_for_your_shell = "Lines for your shell";
    copy = "Copy";
    copied = "Copied";
    not_copied = "Press Ctrl C";
    signed_in_as(name) = "Signed in as {name}";
    connect_why = "Every S3 client works with this store.";
    new_key = "New access key";
    new_user_and_key = "New user and access key";
    try_it = "Try it with the aws-cli";
    any_client = "For any client";
    address = "Address";
    region = "Region";

    // The state of the server.
    all_is_well = "Everything is served and safe to restart";
    some_writes_fail = "Reads work, some writes do not";
    something_is_damaged = "Something is damaged; the rest is served";
    nothing_is_written = "Nothing is written until the next start";
    it_is_stopping = "The server is stopping";
    state_unknown = "The state of the server is not known";
    no_news = "No answer";
    serving = "Serving";
    degraded = "Degraded";
    failed = "Failed";
    stopping = "Stopping";
    up(time) = "Up {time}";
    last_start(milliseconds, changes) =
        "last start took {milliseconds} ms, {changes} changes replayed";

    // Figures.
    capacity = "Capacity";
    free_of(total) = "free of {total}";
    percent_used(percent) = "{percent} % used";
    objects_take(size) = "Objects {size}";
    others_take(size) = "Other files {size}";
    free(size) = "Free {size}";
    full_in(time) = "full in about {time}";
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
    name = "Name";
    objects = "Objects";
    size = "Size";
    no_buckets = "There is no bucket yet.";
    create_bucket = "Create a bucket";
    this_store = "This store";
    buckets = "Buckets";
    all_versions = "All versions";
    version = "Version";
    unknown = "Could not be read.";

    // Buckets.
    new_bucket = "New bucket";
    find_bucket = "Find a bucket";
    old_versions = "Old versions";
    created = "Created";
    hidden = "Not shown to you";
    not_kept = "Not kept";
    kept = "Kept";
    no_longer_kept = "No longer kept";
    no_such_name = "No name begins like this.";
    next_page = "Next page";
    first_page = "First page";
    keep_versions = "Keep versions";
    keep_versions_why = "What is replaced or deleted can then be restored, and takes up space.";
    stop_keeping = "Keep no more versions";
    this_bucket = "This bucket";
    versions = "Versions";
    with_versions(objects, size) = "{objects}, {size}, versions are kept";
    without_versions(objects, size) = "{objects}, {size}";
    one_object = "1 object";
    some_objects(count) = "{count} objects";
    empty = "Empty";
    empty_this(name) = "Empty {name}?";
    everything_goes(objects, versions, size) =
        "Everything is deleted for good. Objects: {objects}, old versions: {versions}, {size}.";
    delete_bucket = "Delete bucket";
    delete_this(name) = "Delete {name}?";
    empty_first = "There is something in it, perhaps old versions or what is still being removed. \
        Empty it first.";
    bucket_goes = "Its name is free again then, also for others.";
    freeing(versions, size) =
        "Freeing the space of what was deleted: {versions} versions, {size} so far";

    access = "Access";
    private = "Private";
    shared = "Shared";
    public = "Public";
    change = "Change";
    who_may(name) = "Who may use {name}";
    policy = "Policy";
    policy_why = "People of your account may use it as far as their own policies allow. This one also \
        lets others in, in the language of AWS IAM. Without it, the bucket is private.";
    let_everybody_read = "Let everybody read";
    may_be_public = "Accept a policy that makes it public";

    // Objects.
    find_object = "Find by name or path";
    show_deleted = "Show deleted";
    hide_deleted = "Hide deleted";
    deleted = "Deleted";
    selected(count) = "{count} selected";
    select_all = "Select all";
    select_none = "Select none";
    select(name) = "Select {name}";
    delete = "Delete";
    delete_these(count) = "Delete what is selected ({count})?";
    and_more(count) = "and {count} more";
    can_be_restored = "Deleted objects can be restored from their versions.";
    gone_for_good = "Deleted objects cannot be restored.";
    folders_go_whole = "Folders go with everything in them, old versions too. That cannot be \
        restored.";
    changed = "Changed";
    nothing_here = "There is nothing here yet. Drop files on this page, or copy a folder:";
    no_such_object = "It is not there any more.";
    kind = "Type";
    parts = "Parts";
    download = "Download";
    preview = "Preview";
    edit = "Edit";
    save = "Save";
    changed_meanwhile = "somebody else has changed it: copy what you wrote, then cancel to see what \
        is there now";
    restore = "Restore";
    more_versions = "There are more. List them with aws s3api list-object-versions.";
    delete_version = "Delete this version?";
    delete_version_of(when) = "Delete the version of {when}";
    version_goes = "It cannot be restored.";

    // Uploads.
    upload = "Upload";
    upload_folder = "Upload folder";
    drop_here = "Drop files and folders here";
    uploads = "Uploads";
    uploads_done = "Uploads done";
    pause = "Pause";
    go_on = "Go on";
    stop = "Stop";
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
    status(status) = "the answer has the status {status}";

    // Packages.
    packages = "Packages";
    packages_why = "What cargo, npm, pip, docker and curl publish to this store.";
    find_package = "Find a package";
    no_packages = "Nothing is published yet. Set up a client for a repository, then publish.";
    more_packages = "There are more. Type more of the name.";
    description = "Description";
    repositories = "Repositories";
    repository = "Repository";
    new_repository = "New repository";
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
    package_key = "Key for this package";
    package_key_why = "It may read and publish this package as far as you may, and nothing else.";
    read_key = "Read-only key";
    read_key_why = "It may read every package of this repository that you may read, and nothing else.";
    token = "Token for package tools";

    // What needs a person.
    what_needs_you = "What needs you";
    nothing_needs_you = "Nothing needs you";
    one_thing_needs_you = "1 thing needs you";
    things_need_you(count) = "{count} things need you";
    what_to_do = "What to do";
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

    // People.
    people = "People";
    users = "Users";
    groups = "Groups";
    find_user = "Find a user";
    new_user = "New user";
    name_letters = "Letters, digits and + = , . @ _ -";
    only_for_programs = "Only for programs: no password, access keys alone";
    state = "State";
    active = "Active";
    locked = "Locked";
    gets_in = "Active: the user and the user's access keys get in";
    may_do = "May do";
    from_group(policy, group) = "{policy} from group {group}";
    nothing = "Nothing yet";
    keys = "Keys";
    keys_count(user, count) = "Keys of {user}: {count}";
    no_users = "Nobody has a name here yet. Create a user for each person and each program.";
    no_such_user = "There is nobody like this.";
    in_group(group) = "In the group {group}";
    show_all = "Show all";
    change_this(name) = "Change {name}";
    delete_one(name) = "Delete {name}";
    user_goes(keys) =
        "Access keys that go with the user: {keys}. What uses them stops working at once.";
    set_password = "Set password";
    password_of(name) = "Set password of {name}";
    password_why = "The user is signed out everywhere, and signs in with the new one.";
    new_group = "New group";
    members = "Members";
    members_count(group, count) = "Members of {group}: {count}";
    no_groups = "There is no group yet. What a group may do, everybody in it may do.";
    group_goes(members) =
        "Members: {members}. They stay, but lose what they may do through the group.";
    now_it_is = "What it is now";
    save_again = "Save again to replace that with yours.";

    // The own password.
    change_password = "Change password";
    present_password = "Current password";
    new_password = "New password";
    password_changed = "Your password is changed";
    others_signed_out = "Wherever else you were signed in, you have to sign in again.";

    // Access keys.
    access_keys = "Access keys";
    access_key = "Access key";
    keys_why = "Programs sign in with them.";
    keys_of(user) = "Keys of {user}";
    no_keys = "There is no access key yet. Create one for each program.";
    whose = "Whose";
    the_account = "The account's own";
    what_for = "What for";
    used_or_made = "Last used or made";
    not_known = "Not known";
    ended = "Ended";
    never = "Never";
    active_limited = "Active, limited";
    from_the_start = "From the first start";
    from_the_settings = "From the settings";
    lock = "Lock";
    unlock = "Unlock";
    lock_this(name) = "Lock {name}";
    unlock_this(name) = "Unlock {name}";
    key_goes = "What uses it stops working at once.";
    key_policy_why = "Without a policy, the key may do everything that its user may.";
    such_as_backups = "Such as: backups of the office.";
    empty_for_yours = "Leave it empty for a key of your own.";
    all_of_the_user = "Everything that its user may";
    part_of_a_bucket = "Only something in one bucket";
    bucket = "Bucket";
    only_below = "Only below";
    prefix_why = "What names begin with, such as 2026/. Leave it empty for the whole bucket.";
    read = "Read";
    write_and_delete = "Write and delete";
    list = "List";
    saved_it = "I saved it";

    // Policies.
    policies = "Policies";
    new_policy = "New policy";
    account_number(number) = "The ID of this account is {number}.";
    of_this_account = "Made in this account";
    at_line(line, column) = "Line {line}, column {column}:";
    warning = "Warning";
    insert_action = "Insert an action";
    insert_action_why = "Choose one, and it is written where the cursor is.";
    copy_as_new = "Copy as a new policy";
    is_saved = "Saved";
    who_has_it = "Who has it";
    nobody_has_it = "Nobody. Choose it for a user or a group on the page People.";
    policy_goes = "That works only while nobody has it.";
    take_this = "Discard mine, use this one";
    try_access = "Try it";
    empty_for_anybody = "Leave it empty for somebody who does not sign in.";
    to_what = "Bucket or object";
    such_as_photos = "A bucket, or an object such as photos/2026/a.jpg.";
    allowed_by(statement, place) = "Allowed by statement “{statement}” of {place}.";
    denied_by(statement, place) = "Denied by statement “{statement}” of {place}.";
    allowed_to_the_account = "Allowed: the account itself may do everything.";
    nothing_allows = "Denied: nothing allows it.";
    of_the_policy(policy) = "the policy {policy}";
    of_the_group(policy, group) = "the policy {policy}, from the group {group}";
    of_the_user = "a policy of the user";
    of_the_key = "the access key's policy";
    of_the_bucket = "the bucket's policy";

    // Sessions.
    sessions_why = "Everybody who is signed in to this account.";
    no_sessions = "Nobody is signed in.";
    who = "Who";
    browser = "Browser";
    browser_on(browser, system) = "{browser} on {system}";
    unknown_browser = "unknown browser";
    signed_in = "Signed in";
    last_used = "Last used";
    ends = "Ends";
    this_one = "This one";
    end = "End";
    end_session = "End session";
    end_session_of(whose) = "End session: {whose}";
    end_this_session = "End this session?";
    end_session_why = "Whoever uses it has to sign in again at once.";

    // Who may read an object.
    with(names) = "with {names}";
    who_reads = "Who can read this?";
    everybody = "Everybody, without signing in";
    own_keys_read = "The account's own keys can, unless the bucket's policy denies it. Conditions \
        are judged as for a request of yours, now.";
    perhaps_read(names) = "By the bucket's policy, perhaps also: {names}.";
    whoever_fits = "anybody who meets its conditions";

    // Metrics.
    server = "Server";
    metrics = "Metrics";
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
    is_now(name, value) = "{name}: {value}";
    started = "started";
    seconds = "Seconds";
    period(seconds, time) = "Figures of {seconds} s from {time}";
    not_measured(time) = "Nothing was measured at {time}";
    no_periods = "The first figures come ten seconds after the start.";

    // The audit.
    audit = "Audit";
    audit_why = "Who changed what in this account, who signed in, and what was refused. Times are \
        those of this browser.";
    download_lines = "Download as JSON lines";
    not_saved = "the browser could not save the file: use `coffer audit --json`";
    topic = "Topic";
    identity = "People, keys, policies";
    refusals = "Refusals";
    action = "Action";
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
    nothing_found = "Nothing matches.";
    nothing_so_far = "Nothing matches so far. The next page searches older entries.";

    // Drives.
    drives = "Drives";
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
    backups = "Backups";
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
    settings = "Settings";
    settings_why = "What this server was started with. They cannot be changed here.";
    find_setting = "Find a setting";
    value = "Value";
    to_change = "To change it";
    not_set = "Not set";
    the_default = "The default";
    set_by(source) = "From {source}";
    set_instead(source, default) = "From {source}, instead of {default}";

    // The keyboard.
    go_to = "Go to (Ctrl K)";
    go_to_what = "A page, a bucket, a user or an action";
    keyboard = "Keyboard";
    key_find = "Find in this list";
    key_rows = "Move between rows, select one";
    key_delete = "Delete what is selected";
    density = "Compact or roomy rows";

    // Times.
    just_now = "just now";
    today = "today";
    ago(time) = "{time} ago";
    within(time) = "in {time}";
    under_a_minute = "under a minute";
    minutes(count) = "{count} min";
    hours(count) = "{count} h";
    one_day = "1 day";
    days(count) = "{count} days";
    months(count) = "{count} months";
    years(count) = "{count} years";

    // When something does not work.
    gone = "The server does not answer. Trying again.";
    no_answer = "the server does not answer";
    not_loaded = "This could not be loaded";
    try_again = "Try again";
    as_of(time) = "As of {time}";
    cancel = "Cancel";
    close = "Close";

    // The gallery.
    buttons = "Buttons, badges and lines";
    forms = "Forms";
    states = "On the way, failed, old";
    dialogs = "Dialogs";
}

/// A text as it is shown: itself, or longer and in brackets.
#[inline(never)] // all texts share the code that makes a string
fn shown(text: std::fmt::Arguments<'_>) -> String {
    let text = std::fmt::format(text);
    if is_test() { stretched(&text) } else { text }
}

fn stretched(text: &str) -> String {
    format!("[{text}{}]", "~".repeat(text.chars().count().div_ceil(3)))
}

/// Whether the console was opened with `?lang=test`. It stays so on the way to other pages.
#[cfg(target_arch = "wasm32")]
fn is_test() -> bool {
    static TEST: std::sync::OnceLock<bool> = std::sync::OnceLock::new();
    *TEST.get_or_init(|| {
        let query = leptos::prelude::location().search().unwrap_or_default();
        query.trim_start_matches('?').split('&').any(|pair| pair == "lang=test")
    })
}

#[cfg(not(target_arch = "wasm32"))]
fn is_test() -> bool {
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_take_their_parameters() {
        assert_eq!(sign_in(), "Sign in");
        assert_eq!(browser_on("Firefox", "Linux"), "Firefox on Linux");
        assert_eq!(stretched("Sign in"), "[Sign in~~~]");
    }
}
