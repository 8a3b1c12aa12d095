//! Texts for users, groups, access keys, policies and sessions.

texts! {
    // Packages.
    package_key_why = "It may read and publish this package as far as you may, and nothing else.";
    token = "Token for package tools";

    // People.
    find_user = "Find a user";
    name_letters = "Letters, digits and + = , . @ _ -";
    only_for_programs = "Only for programs: no password, access keys alone";
    gets_in = "Active: the user and the user's access keys get in";
    may_do = "May do";
    from_group(policy, group) = "{policy} from group {group}";
    nothing = "Nothing yet";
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

    // The own password.
    present_password = "Current password";
    new_password = "New password";
    password_changed = "Your password is changed";
    others_signed_out = "Wherever else you were signed in, you have to sign in again.";

    // Access keys.
    keys_why = "Programs sign in with them.";
    keys_of(user) = "Keys of {user}";
    no_keys = "There is no access key yet. Create one for each program.";
    whose = "Whose";
    the_account = "The account's own";
    what_for = "What for";
    used_or_made = "Last used or made";
    not_known = "Not known";
    ended = "Ended";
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
    only_below = "Only below";
    read = "Read";
    write_and_delete = "Write and delete";
    list = "List";
    saved_it = "I saved it";

    // Policies.
    new_policy = "New policy";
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

    // The policy editor and diffs.
    diff_title = "Changes";
    diff_none = "No changes.";
    diff_summary(added, removed) = "Lines added: {added}, removed: {removed}.";
    diff_approximate = "The changed range is too large to compare line by line.";
    diff_truncated(count) = "Only the first {count} lines are shown.";
    draft_discard = "Discard changes";

    // Sessions.
    sessions_why = "Everybody who is signed in to this account.";
    no_sessions = "Nobody is signed in.";
    browser = "Browser";
    signed_in = "Signed in";
    last_used = "Last used";
    this_one = "This one";
    end_session_of(whose) = "End session: {whose}";

    // Who may read an object.
    whoever_fits = "anybody who meets its conditions";

    // Times.
    within(time) = "in {time}";
}
