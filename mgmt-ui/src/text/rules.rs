//! Texts for the rule editor: lifecycle, CORS and websites.

texts! {
    // The editor.
    document_json = "JSON";
    document_entry(number) = "Entry {number}";
    document_remove(name) = "Remove {name}";
    field_bad_number(min) = "Enter a whole number of at least {min}.";
    field_bad_range(min, max) = "Enter a whole number from {min} to {max}.";
    field_bad_size = "Enter a size, such as 500 or 10 MiB.";
    field_bad_date = "Enter a date, such as 2030-01-31.";
    rule_number(number) = "Rule {number}";
    rule_name = "Rule name";
    rule_add = "Add rule";

    // Lifecycle rules.
    lifecycle = "Lifecycle";
    lifecycle_rules = "Lifecycle rules";
    lifecycle_about = "Rules delete objects automatically, including existing ones. Periods end at \
        the next midnight UTC. Locked versions are kept.";
    lifecycle_none = "This bucket has no lifecycle rules.";
    lifecycle_edit = "Edit rules";
    rule_add_abort = "Add rule for incomplete uploads";
    rule_prefix = "Prefix";
    rule_prefix_help = "Empty for the entire bucket.";
    rule_prefix_is_root = "Type a prefix, or leave the field empty for the entire bucket.";
    rule_expire_days = "Expire after days";
    rule_expire_date = "Or expire on date";
    rule_expire_date_help = "In UTC, such as 2030-01-31.";
    rule_noncurrent_days = "Delete noncurrent versions after days";
    rule_keep_noncurrent = "Noncurrent versions to keep";
    rule_abort_days = "Abort incomplete uploads after days";
    rule_tags = "Only with tags";
    rule_tags_help = "Such as class=temp, team=web.";
    rule_min_size = "Only larger than";
    rule_max_size = "Only smaller than";
    rule_markers = "Remove expired delete markers";
    rule_enabled = "Rule is enabled";
    rule_sentence(objects, actions) = "For {objects}: {actions}.";
    rule_is_disabled(sentence) = "Disabled. {sentence}";
    rule_has_no_action = "This rule does nothing yet. Give it at least one action.";
    rule_all_objects = "all objects";
    rule_objects(filters) = "objects {filters}";
    rule_under(prefix) = "under {prefix}";
    rule_tagged(tags) = "tagged {tags}";
    rule_larger_than(size) = "larger than {size}";
    rule_smaller_than(size) = "smaller than {size}";
    rule_expires_after(days) = "expire them {days} after they are written";
    rule_expires_on(date) = "expire them from {date} (UTC) on";
    rule_deletes_noncurrent(days) = "permanently delete versions {days} after they become noncurrent";
    rule_deletes_noncurrent_keeping(days, kept) = "permanently delete versions {days} after they \
        become noncurrent, except the newest {kept}";
    rule_transitions_after(class, days) = "transition them to {class} {days} after they are written";
    rule_transitions_on(class, date) = "transition them to {class} from {date} (UTC) on";
    rule_transitions_noncurrent(class, days) = "transition versions to {class} {days} after they become noncurrent";
    rule_except_newest(sentence, kept) = "{sentence}, except the newest {kept}";
    rule_removes_markers = "remove expired delete markers";
    rule_aborts_uploads(days) = "abort incomplete uploads after {days}";
    rules_overlap(one, two) = "\"{one}\" and \"{two}\" can match the same objects. The rule that is \
        due first deletes them.";

    // Previews and progress.
    lifecycle_preview = "Preview";
    lifecycle_preview_at = "Preview deletions due";
    lifecycle_fix_first = "Fix the rules first.";
    lifecycle_now = "Now";
    lifecycle_within(time) = "Within {time}";
    lifecycle_would_delete(versions, size) = "Would delete {versions}, {size}.";
    lifecycle_one_version = "1 version";
    lifecycle_versions(count) = "{count} versions";
    lifecycle_would_delete_nothing = "Would delete nothing.";
    lifecycle_scanning(count) = "Still counting. Examined so far: {count}.";
    lifecycle_current = "Current versions";
    lifecycle_noncurrent = "Noncurrent versions";
    lifecycle_markers = "Delete markers";
    lifecycle_uploads = "Incomplete uploads";
    lifecycle_first_keys = "First keys";
    lifecycle_expiry_is_final = "This bucket has no versioning, so expired objects cannot be restored.";
    lifecycle_expiry_is_suspended = "Versioning is suspended, so expired objects with the version ID \
        null cannot be restored.";
    lifecycle_expiry_is_reversible = "Expired current versions become noncurrent, and use storage \
        until they are deleted as such.";
    lifecycle_save_title = "Save these lifecycle rules?";
    lifecycle_save_about = "The rules also apply to existing objects. Within the next 24 hours:";
    lifecycle_save_eventually = "Eventually, under the new and changed rules:";
    lifecycle_if_suspended = "Lifecycle rules expire objects in this bucket. Eventually:";
    lifecycle_save = "Save rules";
    lifecycle_progress = "Progress";
    lifecycle_counts(pending, deleted) = "{pending} pending, {deleted} deleted";
    lifecycle_progress_about = "Deletions since the bucket has had rules.";
    lifecycle_checking = "Checking existing objects";
    lifecycle_waiting = "Keys waiting to be checked";
    lifecycle_locked = "Kept because they are locked";
    lifecycle_delayed(date) = "After downtime or a clock change, the rules act only on what was due \
        by {date}. The delay ends when the server has run for 24 hours.";
    lifecycle_bytes = "Deleted size";
    lifecycle_last = "Last deletion";
    lifecycle_next = "Next check";

    // CORS.
    cors = "CORS";
    cors_about = "CORS rules let pages on other sites send requests to this bucket, for example to \
        upload from a browser. They grant no access. The first matching rule applies.";
    cors_none = "This bucket has no CORS rules.";
    cors_by_server(origins) = "Without rules, the server allows these origins (s3.cors_origins): \
        {origins}.";
    cors_edit = "Edit CORS rules";
    cors_add_uploads = "Add rule for browser uploads";
    cors_origins = "Allowed origins";
    cors_origins_help = "Such as https://app.example.com, or *.";
    cors_methods = "Allowed methods";
    cors_methods_help = "GET, HEAD, PUT, POST or DELETE.";
    cors_headers = "Allowed request headers";
    cors_exposed = "Exposed response headers";
    cors_max_age = "Preflight cache time in seconds";
    cors_any_origin = "any origin";
    cors_sentence(origins, methods) = "Pages from {origins} may send {methods}.";
    cors_incomplete = "This rule needs an origin and a method.";

    // Websites.
    website = "Static website";
    website_about = "Serves the bucket as a website. Visitors see only objects that anyone may read.";
    website_none = "This bucket is not served as a website.";
    website_edit = "Edit website";
    website_remove = "Stop serving";
    website_address = "Host name";
    website_no_domain = "No website is served until the server setting s3.website_domains names a \
        domain.";
    website_index = "Index document";
    website_index_help = "Such as index.html.";
    website_error = "Error document";
    website_error_help = "Optional, such as 404.html.";
    website_redirect = "Redirect everything to host";
    website_redirect_help = "Instead of documents and rules.";
    website_redirect_protocol = "Protocol for that host";
    routing_add = "Add redirect rule";
    routing_if_prefix = "If the key starts with";
    routing_if_status = "If the error status is";
    routing_replace_prefix = "Replace that prefix with";
    routing_replace_key = "Or replace the key with";
    routing_host = "Target host";
    routing_protocol = "Target protocol";
    routing_status = "Redirect status";
    routing_same_protocol = "As requested";
    routing_http = "HTTP";
    routing_https = "HTTPS";
    routing_on_status(keys, status) = "{keys} after error {status}";
    routing_sentence(source, target) = "Redirects {source} to {target}.";
    rule_applies_to = "Applies to";
    rule_actions = "Actions";
}
