//! Texts for users, groups, access keys, policies and sessions.

texts! {
    // Packages.
    package_key_why = "The key can read and publish this package, within your own permissions.";
    token = "Token for package tools";

    // Roles.
    iam_roles = "Roles";
    iam_no_roles = "No roles yet. A role gives jobs and other accounts temporary access keys.";
    iam_role_create = "Create role";
    iam_role_view = "View";
    iam_role_arn = "ARN";
    iam_role_trust = "Trust policy (who can assume the role)";
    iam_role_longest = "Longest session";
    iam_role_revoke = "Revoke sessions";
    iam_role_revoke_named(name) = "Revoke sessions of {name}";
    iam_role_sessions_end = "All temporary keys of this role stop working immediately.";

    // Bearer tokens.
    bearer_keys_tab = "Keys";
    bearer_tokens = "Tokens";
    bearer_about = "Tokens are for package tools and the management API, within your own permissions.";
    bearer_none = "No tokens yet.";
    bearer_create = "Create token";
    bearer_created = "Save this token now: it cannot be shown again";
    bearer_scope = "Scope";
    bearer_read = "Read";
    bearer_write = "Read and write";
    bearer_admin = "Administer";
    bearer_repository_help = "Leave empty for all repositories and buckets.";
    bearer_inactive = "Inactive";
    bearer_revoke(id) = "Revoke {id}";
    bearer_revoke_effect = "The token stops working immediately.";

    // Users.
    user_name = "Username";
    console_access = "Console password";
    with_access_key = "Create an access key";
    user_without_access = "Without bucket access, a group or a policy, the user has no permissions.";
    user_is_active = "Active: the user can sign in and use access keys";
    permissions = "Permissions";
    iam_none = "None";
    iam_group = "Group";
    iam_description = "Description";
    all_users = "All users";
    user_summary = "Summary";
    user_created = "Created";
    password_is_set = "Set";
    password_not_set = "Not set";
    user_disable = "Disable";
    user_enable = "Enable";
    user_switch_question(action, name) = "{action} {name}?";
    user_disable_effect =
        "The user is signed out, and the user's access keys and share links stop working.";
    user_enable_effect = "The user's password and active access keys work again.";
    effective_policies = "Effective policies";
    no_effective_policies = "No policies are attached.";
    policy_origin = "Attached";
    attached_directly = "directly";
    via_group(group) = "via group {group}";
    select_users = "Select";
    select_user(name) = "Select {name}";
    users_selected(count) = "{count} selected";
    add_to_group = "Add to group";
    remove_from_group = "Remove from group";
    find_user = "Search users";
    name_letters = "Letters, digits and + = , . @ _ -";
    from_group(policy, group) = "{policy} via group {group}";
    keys_count(user, count) = "Access keys of {user}: {count}";
    no_users = "No users yet. Create one for each person or application.";
    no_such_user = "No users match.";
    in_group(group) = "Members of {group}";
    show_all = "Show all";
    change_this(name) = "Edit {name}";
    delete_one(name) = "Delete {name}";
    changed_before_deletion = "nothing was deleted, because it changed after the confirmation \
        opened: check it and try again";
    user_goes(keys) =
        "This also deletes the user's access keys ({keys}). Applications that use them lose access \
        immediately, and the user's share links stop working.";
    set_password = "Set password";
    password_of(name) = "Set password of {name}";
    password_at_provider(provider) = "Managed by {provider}";
    password_with_totp = "Set, with two-factor authentication";
    identity_provider = "Identity provider";
    user_suspended = "Suspended";
    sign_in_with(provider) = "Sign in with {provider}";
    provider_user_returns = "The next sign-in creates this user again. To lock them out, disable them instead.";
    totp = "Two-factor authentication";
    totp_code = "One-time code";
    totp_is_off = "Require a code from an authenticator app with your password. There are no \
        recovery codes: if you lose the device, an administrator has to reset this.";
    totp_is_on = "Two-factor authentication is on.";
    totp_set_up = "Set up";
    totp_scan = "Scan this with your authenticator app, then enter the code that it shows.";
    totp_qr_code = "QR code of the setup key";
    totp_key = "Setup key";
    totp_turn_on = "Turn on";
    totp_turn_off = "Turn off";
    totp_reset = "Reset two-factor";
    totp_reset_effect(name) = "{name} is signed out, and then needs only the password.";
    password_why = "The user is signed out of all sessions.";
    new_group = "Create group";
    members = "Members";
    members_count(group, count) = "Members of {group}: {count}";
    no_groups = "No groups yet. A group's policies apply to all of its members.";
    group_goes(members) =
        "Its members ({members}) are not deleted, but lose the group's permissions.";

    // Bucket access.
    bucket_access = "Bucket access";
    grants_help = "Write includes overwriting and deleting objects, but not deleting versions. \
        Without Share, links for visitors are denied there, whatever other grants allow.";
    policy_inline(name) = "{name} (inline)";
    grant_number(number) = "Grant {number}";
    grant_prefix = "Folder (optional)";
    grant_prefix_column = "Prefix";
    grant_read = "Read";
    grant_write = "Write";
    grant_list = "List";
    grant_share = "Share";
    grant_add = "Add bucket";
    grant_remove = "Remove";
    grant_whole_bucket = "Entire bucket";
    grant_not_a_folder = "This matches every key that starts with it. For a folder, end it with /.";
    grant_empty(bucket) = "Choose Read, Write or List for {bucket}.";
    grant_bucket_required = "Enter a bucket name, or remove the grant.";
    grant_bucket_is_path = "Both fields name a folder. Enter it in only one of them.";
    grant_bucket_unknown(bucket) =
        "Bucket {bucket} was not found. Check the spelling, or create it later.";
    grant_required = "Choose at least one bucket.";
    no_grants = "No bucket access has been granted directly. Choose Edit to add some.";
    grants_in_policy(policy) = "Bucket access is defined by the policy {policy}. Edit it there.";
    policy_beyond_form = "The bucket access form cannot express this policy. Edit it as JSON.";

    // Import and export.
    iam_export = "Export";
    iam_export_failed = "the browser could not save the file";
    iam_import = "Import";
    iam_import_title = "Import users, groups and policies";
    iam_import_help = "Existing users are skipped. Exports contain no passwords or access keys.";
    iam_import_file = "Export file";
    iam_import_plan(users, groups, policies) =
        "To be created: users: {users}, groups: {groups}, policies: {policies}.";
    iam_import_too_large(mebibytes) = "the file is larger than {mebibytes} MiB";
    iam_import_invalid(reason) =
        "the file is not an export of users, groups and policies: {reason}";
    minio_import = "Import from MinIO";
    minio_import_help =
        "Choose the zip file from “mc admin cluster iam export”. Access keys stay the same.";
    minio_import_root = "MinIO root user, if it has service accounts";
    minio_import_skip = "Users and service accounts to skip";
    minio_import_plan(users, groups, policies, keys, left_out) =
        "New users: {users}, groups: {groups}, policies: {policies}, access keys: {keys}. Keys left out: {left_out}.";
    minio_import_follow = "Change and delete what an earlier import has created, to match the export";
    minio_import_changes = "To change";
    minio_import_outdated = "nothing was imported, because the list of changes is different now: check it again";
    minio_import_unreadable = "the file cannot be read: choose it again";
    iam_import_conflict(conflict) = "nothing was imported: {conflict}";
    iam_import_stopped(name, reason) =
        "the import stopped at {name}, and earlier entries were kept: {reason}";

    // Changing your own password.
    present_password = "Current password";
    new_password = "New password";
    password_changed = "Password changed";
    others_signed_out = "Your other sessions have been signed out.";

    // Access keys.
    key_owner = "Owner";
    same_as_owner = "Same as owner";
    key_full_access = "Full access";
    specific_buckets = "Specific buckets";
    custom_policy = "Custom policy";
    key_expires(time) = "expires {time}";
    key_expires_on(time) = "This key expires on {time}.";
    key_never_expires = "This key does not expire.";
    secret_access_key = "Secret key";
    key_is_for = "For";
    key_replacing(id) = "Replacing {id}";
    key_download = "Download .csv file";
    key_inactive = "Inactive";
    key_owner_disabled = "Owner disabled";
    key_deactivate = "Deactivate";
    key_activate = "Activate";
    key_activate_denied = "Activating a key requires iam:UpdateAccessKey. Ask an administrator.";
    key_deactivate_this(id) = "Deactivate {id}";
    key_activate_this(id) = "Activate {id}";
    rotate_key = "Rotate";
    rotate_this(id) = "Rotate {id}";
    rotate_help = "Creates a key with the same owner, permissions and expiry. Both keys work \
        until the old one expires.";
    rotate_ends_shares = "Share links that were created with the old key expire with it.";
    rotate_old_expires = "Old key expires";
    rotate_immediately = "Immediately";
    keys_why = "Credentials for S3 clients, package tools and the command line.";
    keys_of(user) = "Access keys of {user}";
    no_keys = "No access keys yet. Create one for each application.";
    the_account = "Account";
    ended = "Expired";
    from_the_start = "Root key";
    from_the_settings = "From settings file";
    key_goes = "Applications that use this key lose access immediately, and share links that were \
        created with it stop working. Keys that end with it are deleted too.";
    key_created_by(id) = "Created by {id}";
    key_ends_with(id) = "Ends with {id}";
    key_policy_why = "With an empty policy, the key has all permissions of its owner.";
    such_as_backups = "For example: nightly backups.";
    empty_for_yours = "Leave empty to create a key for yourself.";
    saved_it = "Done";

    // Policies.
    simulate = "Simulate";
    policy_review = "Review changes";
    policy_save_changes = "Save changes";
    policy_history = "History";
    policy_no_history = "No earlier versions.";
    policy_compare = "Compare";
    policy_compare_version(time) = "Compare the version of {time}";
    policy_changes_since(time) = "Changes since {time}";
    policy_load_version = "Load into editor";
    new_policy = "Create policy";
    of_this_account = "Custom policy";
    at_line(line, column) = "Line {line}, column {column}:";
    warning = "Warning";
    insert_action = "Insert action or resource";
    insert_action_why = "Choose one to insert it at the cursor.";
    copy_as_new = "Duplicate";
    is_saved = "Saved";
    who_has_it = "Attached to";
    nobody_has_it = "Not attached. Attach it to a user or group on the Users page.";
    policy_goes = "A policy can be deleted only if it is not attached. Its history is deleted too.";
    take_this = "Discard my changes";
    try_access = "Policy simulator";
    empty_for_anybody = "Leave empty for an anonymous request.";
    to_what = "Resource";
    such_as_photos = "A bucket, or an object such as photos/2026/a.jpg.";
    simulator_other_resource = "Such as user/anna, REPOSITORY/PACKAGE or a bucket, depending on the action.";
    allowed_by(statement, place) = "Allowed by statement “{statement}” of {place}.";
    denied_by(statement, place) = "Denied by statement “{statement}” of {place}.";
    allowed_by_acl = "Allowed by an ACL, or as the owner of the object.";
    allowed_to_the_account = "Allowed: the account has full access to its own resources.";
    allowed_because(reason) = "Allowed: {reason}.";
    nothing_allows = "Denied: no statement allows it.";
    of_the_policy(policy) = "the policy {policy}";
    of_the_group(policy, group) = "the policy {policy}, via group {group}";
    of_the_user = "a policy of the user";
    of_the_key = "the access key's policy";
    of_the_bucket = "the bucket policy";

    // The policy editor and diffs.
    diff_title = "Changes";
    diff_none = "No changes.";
    diff_summary(added, removed) = "Lines added: {added}, removed: {removed}.";
    diff_approximate = "The changed range is too large to compare line by line.";
    diff_truncated(count) = "Only the first {count} lines are shown.";

    // Sessions.
    session_device = "Device";
    session_address = "IP address";
    last_seen = "Last seen";
    sessions_why = "Your console sessions, and those of other users if you may see them.";
    no_sessions = "No active sessions.";
    signed_in = "Signed in";
    last_used = "Last used";
    this_one = "Current";
    end_session_of(whose) = "Revoke session: {whose}";

    // Who may read an object.
    whoever_fits = "anyone who meets its conditions";
    everyone_public = "everyone (public access)";

    // Times.
    within(time) = "in {time}";
}
