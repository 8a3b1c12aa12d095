//! Texts for declarative repositories.

texts! {
    declarative = "Your own format (declarative)";
    schema_file_optional = "Schema file (optional)";
    schema_file_help = "Without a file, the default schema is used. You can edit it later.";
    no_declarative_packages = "No packages to show. Publish a file, or load samples. A schema without a packages section lists nothing.";
    load_samples = "Load samples";

    // Packages.
    variant = "Variant";
    labels = "Labels";
    latest = "Latest";
    latest_version = "Latest version";
    published_by = "Published by";
    more_versions = "Lower versions are not shown.";
    more_tags = "Not all tags are shown.";
    tag_set = "Set tag";
    tag_set_help = "An existing tag is moved here, if the schema allows that.";
    tag_delete_title(tag) = "Delete the tag {tag}?";
    tag_delete_why = "The version stays, but retention may delete it once it has no tag.";
    artifact_delete_why = "This variant can no longer be downloaded. This cannot be undone.";

    // Publishing.
    publish = "Publish";
    publish_title = "Publish a file";
    publish_description = "Description (optional)";
    publish_file = "File";
    publish_no_file = "choose a file";
    publish_no_route = "To publish here, name the upload route in the schema's packages.routes.publish.";
    publish_hashing = "Computing the digest…";
    publish_done = "Published.";
    publish_done_before = "This file is already published.";
    label_add = "Add label";
    label_keys_invalid = "each label needs a key of its own";
    digests_match = "The server's SHA-256 digest matches that of your file.";
    digests_differ(received, local) = "the server received {received}, but your file has {local}; \
        delete this version and publish a new one";
    view_package = "View package";

    // The schema.
    schema = "Schema";
    schema_entities = "Entities";
    schema_storage = "Storage";
    schema_routes = "Routes";
    schema_features = "Features";
    schema_warnings = "Warnings";
    schema_loaded_at(time) = "The schema was loaded on {time}.";
    routes_help = "Open a route to see its steps, and a step to see its JSON.";
    route_scopes = "Required scopes";
    scopes = "Scopes";
    scope_policy_actions = "Policy actions needed";
    scope_operations = "Storage operations allowed";
    download_openapi = "Download OpenAPI";
    download_failed = "the browser could not save the file";
    schema_edit = "Edit schema";
    schema_from_file = "Replace the text with a file";
    schema_checking = "Checking…";
    schema_unchecked = "Not checked";
    schema_valid = "Valid";
    schema_invalid = "Invalid";
    schema_changed_meanwhile = "Someone else has changed the schema, so nothing was saved. The \
        differences below are now against their version.";
    go_to_line(line) = "Line {line}";
    templates = "Templates";
    template_use = "Use";
    template_title(kind) = "Template: {kind}";
    template_help = "Adjust the names and values. The repository changes only when you save the \
        schema.";
    template_add = "Add to schema";

    // Upstreams.
    upstreams = "Upstreams";
    no_upstreams = "The schema has no upstreams.";
    upstream_auth = "Authentication";
    upstream_last_check = "Last check";
    upstream_unchecked = "Not checked";
    upstream_unhealthy = "Unhealthy";
    secrets = "Secrets";
    no_secrets = "The schema names no secrets.";
    secret_set = "Set secret";
    secret_stored = "Stored";
    secret_help(origin) = "It is stored encrypted, never shown again, and sent only to {origin}.";
    secret_delete_why = "Requests to the upstream fail until the secret is set again.";
    variable_set = "From the environment";
    variable_unset = "Variable not set";
    private_addresses = "Private addresses";
    private_addresses_elsewhere = "Upstreams › Private addresses";
    private_allowed = "Upstreams and the followed repository may have private addresses.";
    private_blocked = "This repository can connect only to public addresses.";
    private_allow = "Allow";
    private_block = "Block";
    private_allow_title = "Allow private addresses?";
    private_allow_why = "Anyone who can edit this repository's schema can then make the server \
        send requests into your internal network. Only an administrator of the store can allow it.";

    // Maintenance.
    maintenance = "Maintenance";
    replication = "Replication";
    last_event = "Last event";
    follow = "Follow a repository";
    follow_start = "Follow";
    follow_up_to_date = "Up to date";
    follow_catching_up = "Catching up";
    follow_source = "Source";
    follow_position = "Events received";
    follow_caught_up = "Last up to date";
    follow_url_help = "A declarative repository, such as https://packages.example.com/r/tools.";
    follow_token = "Token";
    follow_token_help = "ACCESSKEY:SECRET of a key that can read all its packages.";
    unfollow = "Stop following";
    unfollow_title = "Stop following?";
    unfollow_why = "What was replicated stays. The stored token is deleted.";
    sweep = "Sweep";
    sweep_about = "A sweep applies the schema's retention rules, and deletes files that nothing \
        refers to after their grace period.";
    sweep_dry_run = "Dry run";
    sweep_now = "Sweep now";
    sweep_title = "Sweep this repository?";
    sweep_why = "Untagged versions beyond the retention limit, and unreferenced files, are deleted \
        permanently.";
    sweep_would_delete = "Would delete";
    sweep_counts(artifacts, files, size) = "Artifacts: {artifacts}. Files: {files} ({size}).";
    sweep_exposed(counts) = "After this change, sweeps permanently delete what they keep today. {counts}";
    sweep_exposed_unknown = "What sweeps will delete after this change could not be checked.";
    sweep_changed = "The repository has changed, and nothing was deleted. Check the new counts.";
    sweep_in_grace = "In grace period";
    sweep_first_items = "First artifacts";
}
