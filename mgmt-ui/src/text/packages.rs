//! Texts for package search, releases, owners, aliases, comments, statistics and settings.

texts! {
    zig = "Zig";
    package = "Package";
    title = "Title";
    remove = "Remove";
    view_website = "View website";
    zig_package_help = "Its full name: owner/repo.";

    // Search.
    packages_show = "Show";
    all_packages = "All packages";
    my_packages = "My packages";
    packages_sort = "Sort by";
    by_relevance = "Relevance";
    by_trend = "Trending";
    by_update = "Recently updated";
    by_creation = "Newest";
    package_updated = "Updated";
    packages_total(count) = "{count} found";
    no_matching_packages = "No packages match. Search for words, or use filters such as \
        author:anna and tag:net.";
    no_own_packages = "You do not maintain any packages here.";

    // Releases.
    release_publish = "Publish a release";
    release_archive = "Archive";
    release_archive_help = "A .tar.gz, .tar.xz, .tar.zst, .tar or .zip file.";
    release_tag = "Version (optional)";
    release_tag_help = "Such as v1.2.0. By default, the version in build.zig.zon.";
    release_package = "Package (optional)";
    release_package_help = "As owner/repo. By default, your username and the name in build.zig.zon.";
    release_topics = "Topics (optional, comma-separated)";
    release_category = "Category (optional)";
    release_license = "License (optional)";
    release_homepage = "Homepage (optional)";
    release_notes_optional = "Release notes (optional, Markdown)";
    release_signature = "Signature";
    release_signature_help = "The archive's .sig file. Optional, unless the repository requires it.";
    release_checking = "Checking the archive…";
    release_interrupted = "the upload was interrupted; check your connection and the repository's \
        maximum file size, then publish again";
    release_published(name, version) = "Published {name} {version}.";
    release_warning = "Warning:";
    release_notes = "Notes";
    release_draft = "Draft";
    zig_hash = "Zig hash";
    deprecate = "Deprecate";
    deprecated = "Deprecated";
    undo_deprecation = "Undo deprecation";
    dependencies = "Dependencies";
    dependents = "Dependents";
    dependents_checking = "Looking for packages that depend on it…";
    dependents_warning = "Packages that depend on it may stop building:";
    related_packages = "Related packages";

    // Signing keys.
    trusted_keys = "Trusted keys";
    no_trusted_keys = "No signing keys are trusted yet.";
    signing_key = "Key";
    trusted_since = "Trusted since";
    trust_key = "Trust key";
    key_holder = "Key holder";
    fingerprint = "Fingerprint";
    fingerprint_help = "The SHA-256 of the public key. Confirm it with the key's holder first.";
    distrust_effect = "Its releases stay available, and are shown as signed by an unknown key.";

    // Owners.
    no_owners = "No owners. Policies alone decide who can change this package.";
    role = "Role";
    role_owner = "Owner";
    role_collaborator = "Collaborator";
    role_assign = "Assign role";
    roles_help = "Collaborators publish and deprecate versions. Owners also delete them and assign \
        roles. Both need a policy that allows it.";
    role_remove_effect = "The user loses this role. Published versions stay.";
    namespace_title(name) = "Namespace {name}";
    namespace_add = "Add member";
    namespace_help(name) = "Members can create packages named {name}/….";
    namespace_empty = "No members. Policies alone decide who can create packages here.";
    namespace_remove_effect = "The user leaves this namespace. Roles in existing packages stay.";

    // Aliases.
    aliases = "Aliases";
    alias = "Alias";
    no_aliases = "No aliases. An alias is a short name, such as http for acme/http.";
    alias_create = "Create alias";
    alias_delete_effect = "Clients can no longer resolve this name. The package stays.";
    alias_history_cut = "Older changes are not kept.";
    by_proposal(number) = "Proposal {number}";
    proposals = "Proposals";
    no_proposals = "No open proposals. Propose an alias if its name is taken or the package is not yours.";
    alias_propose = "Propose alias";
    propose = "Propose";
    proposed_by(user) = "Proposed by {user}";
    votes = "Votes";
    vote_counts(up, down) = "{up} for, {down} against";
    vote_for = "Vote for";
    vote_against = "Vote against";
    vote_withdraw = "Withdraw vote";
    proposal_accept = "Accept";
    proposal_reject = "Reject";
    proposal_accept_effect(alias, package) = "Clients that ask for {alias} will get {package}, even \
        if the alias points to another package now.";
    proposal_close_effect = "The proposal and its votes are deleted. No alias changes.";

    // Comments and stars.
    comments = "Comments";
    comment = "Comment";
    no_comments = "No comments yet.";
    comment_add = "Add comment";
    comment_reply = "Reply";
    comment_help = "Plain text. Everyone who can read the package sees it, with your name.";
    comment_by(author) = "comment by {author}";
    comment_replies_to(author) = "reply to {author}";
    comment_edited = "edited";
    comment_delete_effect = "The comment is deleted permanently.";
    stars = "Stars";
    star_count(count) = "Stars: {count}";
    star = "Star";
    unstar = "Unstar";

    // Discovery.
    discovery = "Discovery";
    featured = "Featured packages";
    no_featured = "None yet. Featured packages appear on the website's home page.";
    feature_package = "Feature a package";
    categories = "Categories";
    no_categories = "No categories yet. Create one, or publish a package that names one.";
    category_create = "Create category";
    category_slug = "Slug";
    category_slug_help = "Its name in searches and URLs, for example networking.";
    category_packages = "Packages (optional, comma-separated)";
    category_packages_help = "Packages that name this category themselves are always in it.";
    category_delete_effect = "Its title, description and added packages are removed. Packages that \
        name it themselves stay in it.";

    // Statistics.
    statistics = "Statistics";
    statistics_off = "Counting is off";
    last_days(count) = "Last {count} days";
    all_time = "All time";
    downloads = "Downloads";
    downloads_ever = "All-time downloads";
    downloads_per_day = "Downloads per day";
    downloads_in(count, days) = "Downloads in {days} days: {count}";
    downloads_total(count) = "{count} in total";
    no_downloads = "No downloads counted.";
    utc_day = "Day (UTC)";
    show_table = "Show as a table";
    top_packages = "Top packages";
    searches = "Searches";
    empty_searches = "Searches without results";
    top_queries = "Top queries";
    empty_queries = "Queries without results";
    query = "Query";
    no_queries = "None in this period.";

    // Settings.
    settings_general = "General";
    settings_publishing = "Publishing";
    settings_limits = "Limits";
    settings_saved = "Saved";
    serve_website = "Serve a website with search and package pages";
    count_usage = "Count downloads and searches";
    largest_file = "Maximum file size";
    notify = "Mail new versions to";
    notify_help = "Comma-separated addresses. Needs SMTP settings.";
    signatures = "Signatures";
    signatures_unchosen = "Choose a policy";
    signatures_off = "Not accepted";
    signatures_optional = "Optional";
    signatures_required = "Required";
    signatures_trusted = "Required, by a trusted key";
    allow_registration = "Let anyone register, and then read and publish packages here";
    allow_anonymous_publish = "Let anyone publish without a token (public repositories only)";
    remembered_versions = "Deleted versions";
    remembered_versions_why = "Unless this repository allows replacing versions, it remembers the \
        digest of each deleted one, and accepts only the same contents again.";
    forget_version = "Forget a version";
    forget_version_effect = "It can then be published with other contents, which caches and lock \
        files may reject.";
    forget_digest = "Forget";
    version_forgotten = "Version forgotten";
    limits_help = "0 means no limit.";
    limit_anonymous = "Anonymous API calls per hour";
    limit_user = "API calls per user and hour";
    limit_uploads = "Uploads per user and day";
    limit_searches = "Searches per user and minute";
    limit_packages = "Packages per user";
    limit_bandwidth = "Total bandwidth per second";
    limit_invalid = "Enter a whole number, or 0 for no limit.";
    limit_size_invalid = "Enter a size, such as 50 MiB.";
    image_manifest = "Manifest";
    image_platform = "Platform";
    image_platforms = "Platforms";
    image_all_platforms = "All platforms together";
    image_layer = "Layer";
    image_layers = "Layers";
    image_referrer = "Referrer";
    image_referrers = "Referrers";
    image_unique(size) = "{size} unique";
    image_truncated = "It has more tags or parts than are listed.";
    image_part_of(index) = "Part of {index}";
    image_shared = "Shared";
    image_blob = "Blob to be freed";
    image_delete = "Delete manifest";
    image_delete_why = "It can no longer be pulled. You can restore it for a limited time.";
    image_delete_tags(tags) = "These tags are deleted with it: {tags}.";
    image_platforms_stay = "The manifests of its platforms stay.";
    image_frees(size) = "Up to {size} is freed once it cannot be restored.";
    tag_goes = "The manifest stays and can be pulled by its digest, so no space is freed. You can \
        restore the tag for a limited time.";

    // Copying a version.
    promote_why = "The copy has the same files, signatures and publish date. The version also stays \
        here.";
    promote_target = "Target repository";
    promote_suite = "Target suite";
    promote_suite_help = "By default, each file keeps its suite.";
    promote_from_suite = "Source suite";
    promote_from_suite_help = "By default, the files of all suites are copied.";
    promote_result = "Result of the copy";
    promote_copied(repository) = "The version was copied to {repository}.";
    promote_replaced(repository) = "The version was copied to {repository}, in place of other contents.";
    promote_unchanged(repository) = "{repository} already has this version. Nothing was changed.";
}
