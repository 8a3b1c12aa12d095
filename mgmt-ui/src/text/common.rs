//! Texts for the shell, signing in, and those shared by several areas.

texts! {
    location_has_scheme = "Type a path, or an address that begins with s3://.";
    location_has_dots = "A path cannot contain . or .. as a folder. Type the full path.";
    location_is_elsewhere(bucket) = "Type a path in the bucket {bucket}.";
    location_is = "Read as";
    // Pages and the shell.
    overview = "Overview";
    connect = "Connect";
    sessions = "Sessions";
    gallery = "Gallery";
    sections = "Sections";
    main = "Main";
    path = "Breadcrumb";
    theme = "Theme";
    account = "Account";
    own_account_id = "Account ID";
    in_account(name) = "Account {name}";
    sign_out = "Sign out";
    sign_out_question = "Sign out?";
    sign_out_why = "Uploads in progress and unsaved changes will be lost.";
    nav_menu = "Menu";
    nav_help = "Help";
    discard_unsaved = "You have unsaved changes. Leave this page and discard them?";
    not_found = "Page not found";
    not_found_why = "Check the URL for typos. The link may be out of date.";
    to_the_first_page = "Go to the home page";

    // The manual.
    manual = "Documentation";
    manual_why = "The guide to this version of Coffer. It works offline.";
    manual_search = "Search the documentation";
    manual_group(name) = "{name}";
    manual_contents = "Contents and search";
    manual_on_this_page = "On this page";
    manual_results = "Search results";
    manual_result_count(shown, total) = "Showing {shown} of {total}";
    manual_unavailable = "Could not download the documentation. If the server was upgraded, reload the page.";

    // Signing in.
    sign_in = "Sign in";
    user_or_key = "Username or access key";
    password_or_secret = "Password or secret key";
    session_has_ended = "Your session has expired or was revoked. Sign in as the same user to \
        continue with what you typed. Anything that was rejected meanwhile must be sent again.";
    stay = "Stay signed in for 30 days";
    caps_lock = "Caps Lock is on";
    by_link = "Sign in with this link?";
    by_link_why = "You will be signed in as the user who created the link. Continue only if you \
        trust its source.";
    lost_password = "Forgot your password? Ask an administrator. To sign in as the root user, run \
        this on the server:";

    // The first start.
    welcome = "Welcome";
    welcome_why = "Create an administrator and your first bucket.";
    one_more_bucket = "Create a bucket and an access key for it.";
    your_name = "Username";
    name_rules = "Letters, digits and + = , . @ _ -";
    password = "Password";
    password_rules = "At least 12 characters.";
    first_bucket = "Bucket name";
    bucket_rules = "3 to 63 lowercase letters, digits, dots and hyphens, for example photos.";
    create = "Create";
    your_key = "Access key created";
    your_key_why = "This is the only time the secret key is shown. Copy it and store it securely.";
    saved = "Continue to the console";

    // Shell commands.
    lines_for_your_shell = "Shell commands";
    copy = "Copy";
    copied = "Copied";
    not_copied = "Press Ctrl+C";
    signed_in_as(name) = "Signed in as {name}";
    connect_why = "Use these settings with any S3 client.";
    new_key = "Create access key";
    new_user_and_key = "Create user and access key";
    try_it = "Try it";
    clients = "Clients";
    client_named(name) = "{name}";
    addressing = "Addressing";
    addressing_path = "Path style";
    any_client = "Connection details";
    address = "Endpoint";
    region = "Region";

    // The state of the server.
    serving = "Healthy";
    degraded = "Degraded";
    failed = "Failed";
    stopping = "Stopping";

    // Figures.
    percent_used(percent) = "{percent}% used";
    full_in(time) = "full in about {time}";
    name = "Name";
    objects = "Objects";
    size = "Size";
    no_buckets = "No buckets yet.";
    no_accessible_buckets = "You do not have access to any bucket. Ask an administrator for access.";
    create_bucket = "Create bucket";
    buckets = "Buckets";

    // Buckets.
    new_bucket = "Create bucket";
    find_bucket = "Search buckets";
    hidden = "Access denied";
    next_page = "Next page";
    sorted_page = "this page only";
    keep_versions_why = "Overwritten and deleted objects can be restored. Previous versions use \
        storage.";
    versions = "Versions";
    delete_this(name) = "Delete {name}?";
    access = "Access";
    change = "Edit";
    policy = "Policy";

    // Objects.
    deleted = "Deleted";
    delete = "Delete";
    and_more(count) = "and {count} more";
    changed = "Last modified";
    save = "Save";
    restore = "Restore";

    // Uploads.
    upload = "Upload";
    stop = "Stop";
    status(status) = "the server returned status {status}";

    // Packages.
    packages = "Packages";
    new_repository = "Create repository";
    package_key = "Access key for this package";

    // Alerts.
    what_to_do = "How to fix";

    // Users.
    people = "Users";
    users = "Users";
    groups = "Groups";
    new_user = "Create user";
    state = "Status";
    active = "Active";
    locked = "Disabled";
    keys = "Access keys";
    now_it_is = "Current version";
    save_again = "Save again to overwrite it with your changes.";

    // The user's own password.
    change_password = "Change password";

    // Access keys.
    access_keys = "Access keys";
    access_key = "Access key";
    never = "Never";
    bucket = "Bucket";
    prefix_why = "For example 2026/. Leave empty for the entire bucket.";

    // Policies.
    policies = "Policies";
    account_number(number) = "Account ID: {number}";

    // Sessions.
    who = "User";
    browser_on(browser, system) = "{browser} on {system}";
    unknown_browser = "Unknown browser";
    ends = "Expires";
    end = "Revoke";
    end_session = "Revoke session";
    end_this_session = "Revoke this session?";
    end_session_why = "The user is signed out immediately.";

    // Metrics.
    server = "Server";
    metrics = "Metrics";
    is_now(name, value) = "{name}: {value}";
    started = "started";

    // The audit.
    audit = "Audit log";
    action = "Action";
    nothing_found = "No results.";

    // Drives.
    drives = "Drives";

    // Backups.
    backups = "Backups";

    // Settings.
    settings = "Settings";

    // The keyboard.
    go_to = "Search (Ctrl+K)";
    go_to_what = "Search pages, buckets, users, packages and settings";
    keyboard = "Keyboard shortcuts";
    key_find = "Search the current list";
    key_rows = "Move between rows, select a row";
    key_delete = "Delete the selection";
    density = "Toggle compact rows";

    // Times.
    just_now = "just now";
    today = "today";
    ago(time) = "{time} ago";
    under_a_minute = "less than a minute";
    minutes(count) = "{count} min";
    hours(count) = "{count} h";
    one_day = "1 day";
    days(count) = "{count} days";
    months(count) = "{count} months";
    years(count) = "{count} years";

    // Errors.
    gone = "Cannot reach the server. Retrying.";
    no_answer = "cannot reach the server";
    server_unavailable = "The server is unavailable";
    not_loaded = "Failed to load";
    load_denied = "Access denied";
    load_not_found = "Not found";
    load_invalid = "Invalid request";
    try_again = "Retry";
    as_of(time) = "As of {time}";
    cancel = "Cancel";
    close = "Close";

    // The gallery.
    buttons = "Buttons, badges and code";
    forms = "Forms";
    states = "Loading, failed and stale";
    dialogs = "Dialogs";
    more_details = "Details";
    skip_to_content = "Skip to content";
}
