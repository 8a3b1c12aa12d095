//! Texts for the shell, signing in, and whatever several areas use.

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
    serving = "Serving";
    degraded = "Degraded";
    failed = "Failed";
    stopping = "Stopping";

    // Figures.
    percent_used(percent) = "{percent} % used";
    full_in(time) = "full in about {time}";
    name = "Name";
    objects = "Objects";
    size = "Size";
    no_buckets = "There is no bucket yet.";
    create_bucket = "Create a bucket";
    buckets = "Buckets";

    // Buckets.
    new_bucket = "New bucket";
    find_bucket = "Find a bucket";
    hidden = "Not shown to you";
    no_such_name = "No name begins like this.";
    next_page = "Next page";
    keep_versions_why = "What is replaced or deleted can then be restored, and takes up space.";
    versions = "Versions";
    delete_this(name) = "Delete {name}?";
    access = "Access";
    change = "Change";
    policy = "Policy";

    // Objects.
    deleted = "Deleted";
    delete = "Delete";
    and_more(count) = "and {count} more";
    changed = "Changed";
    save = "Save";
    restore = "Restore";

    // Uploads.
    upload = "Upload";
    stop = "Stop";
    status(status) = "the answer has the status {status}";

    // Packages.
    packages = "Packages";
    new_repository = "New repository";
    package_key = "Key for this package";

    // What needs a person.
    what_to_do = "What to do";

    // People.
    people = "People";
    users = "Users";
    groups = "Groups";
    new_user = "New user";
    state = "State";
    active = "Active";
    locked = "Locked";
    keys = "Keys";
    now_it_is = "What it is now";
    save_again = "Save again to replace that with yours.";

    // The own password.
    change_password = "Change password";

    // Access keys.
    access_keys = "Access keys";
    access_key = "Access key";
    never = "Never";
    bucket = "Bucket";
    prefix_why = "What names begin with, such as 2026/. Leave it empty for the whole bucket.";

    // Policies.
    policies = "Policies";
    account_number(number) = "The ID of this account is {number}.";

    // Sessions.
    who = "Who";
    browser_on(browser, system) = "{browser} on {system}";
    unknown_browser = "unknown browser";
    ends = "Ends";
    end = "End";
    end_session = "End session";
    end_this_session = "End this session?";
    end_session_why = "Whoever uses it has to sign in again at once.";

    // Metrics.
    server = "Server";
    metrics = "Metrics";
    is_now(name, value) = "{name}: {value}";
    started = "started";

    // The audit.
    audit = "Audit";
    action = "Action";
    nothing_found = "Nothing matches.";

    // Drives.
    drives = "Drives";

    // Backups.
    backups = "Backups";

    // Settings.
    settings = "Settings";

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
