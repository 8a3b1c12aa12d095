//! Texts for caches, groups, reserved names and clean-up.

texts! {
    repository_location = "Storage location";
    repository_location_help = "A bucket and a folder, such as packages/tools/.";
    repository_take_over = "Take over existing packages";
    repository_kind = "Kind";
    kind_hosted = "Hosted: holds what you publish";
    kind_cache = "Cache: keeps what it fetches from another registry";
    kind_group = "Group: serves several repositories at one address";
    architectures = "Architectures";
    architectures_help = "Comma-separated. By default, amd64 and arm64.";
    index_key = "Index signing key";
    index_public_key = "Public key";
    index_key_next = "Next key";
    index_key_change = "Begin a key change";
    index_key_change_effect = "A new key then signs too. Give clients the public keys again before you \
        finish the change.";
    index_key_finish = "Finish the key change";
    index_key_finish_effect = "The old key is deleted. Clients that lack the new one reject the indexes.";
    group_assignments = "Assignments";
    group_assignments_help = "The members that serve certain names, comma-separated, as in acme/*=quay.";
    group_merge_hosted = "Merge the versions of the hosted members";
    group_merge_upstream = "Names with upstream versions too";
    group_merge_upstream_help = "For patched releases. Anyone who publishes there adds versions to them.";
    group_search_upstream = "Pass searches on to the upstreams";
    upstream_trust_unsigned = "Let groups sign its indexes without verifying them";
    cache_http = "Revalidate every path that is not immutable";
    cache_immutable = "Immutable paths";
    cache_immutable_help = "Comma-separated, as in dist/v*/* or *.apk.";
    advisories = "Advisories";
    advisory_none = "None loaded";
    advisory_none_help = "Set a feed or load a file to learn which cached releases are vulnerable.";
    advisory_stale = "Stale";
    advisory_current = "Current";
    advisory_unrated = "Unrated, and so never blocking";
    advisory_as_of = "Current as of";
    advisory_newest = "Newest advisory";
    advisory_skipped(count, first) = "Advisories that could not be read: {count}. The first: {first}";
    advisory_refresh = "Refresh now";
    advisory_clear = "Delete the advisories";
    advisory_clear_effect = "The cache then no longer reports affected releases.";
    advisory_acknowledge = "Acknowledge new advisories";
    advisory_from_file = "Without a feed";
    advisory_file = "File of advisories";
    advisory_file_help = "JSON in the OSV format, or a zip archive of it. Advisories that it does not name stay.";
    advisory_load = "Load";
    advisory_affected = "Affected releases";
    advisory_preview = "Preview what would be blocked";
    advisory_saved_rules = "The saved rules";
    advisory_only_malware = "Only malware";
    advisory_from(severity) = "From {severity} on";
    advisory_new = "New";
    advisory_blocked = "Blocked";
    advisory_would_block = "Would be blocked";
    advisory_excepted(time) = "Under an exception until {time}";
    recently_deleted = "Recently deleted";
    recently_deleted_more = "Earlier deletions are not shown.";
    nothing_installable = "There is no release to install.";
    advisory_last_download = "Last download";
    advisory_no_releases = "No advisory affects a release in this cache.";
    advisory_unchecked = "Nothing was checked, because no advisories are loaded.";
    advisory_settings = "Feed and blocking";
    advisory_feed = "Feed";
    advisory_feed_help = "The URL of advisories in the OSV format.";
    advisory_interval = "Renew every";
    advisory_interval_help = "0 means 6 h with a feed, and 7 d with a file. Twice that age raises an alert.";
    advisory_block_malware = "Block malware";
    advisory_block_severity = "Block by severity";
    advisory_no_severity = "Off";
    advisory_exceptions = "Exceptions";
    advisory_exceptions_help = "Comma-separated, as in GHSA-35jh-r3h4-6jhm=30d or lodash@4.17.20=2030-01-31.";
    cleanup_protection = "Protection";
    cleanup_protect = "Protected versions or tags";
    cleanup_protect_help = "Comma-separated, as in v* or stable. No rule deletes them.";
    cleanup_protect_read = "Days of protection after a download";

    // The state of a cache.
    upstream = "Upstream";
    upstream_url = "Upstream URL";
    upstream_url_help = "Credentials, a proxy and rules can be added on its Upstream tab.";
    upstream_invalid = "Enter a URL that begins with https:// or http://.";
    upstream_offline = "Offline";
    upstream_last_response = "Last success";
    upstream_problem = "Last error";
    upstream_allow_private = "Allow private addresses";
    upstream_block_private = "Block private addresses";
    upstream_private_effect = "This repository's administrators and its upstream can then make the \
        server connect to your internal network.";
    upstream_block_effect = "Requests to an upstream at a private address then fail.";
    upstream_remove_secret = "Remove stored secret";
    upstream_test = "Test connection";
    upstream_testing = "Testing the connection…";
    upstream_test_passed = "Test passed";
    upstream_test_failed = "Test failed";
    repository_failing = "Failing";
    cache_hit_rate = "Hit rate";
    cache_requests(hits, misses, stale) = "Hits: {hits}. Misses: {misses}. Stale: {stale}.";
    cache_downloaded = "Downloaded";
    cache_since_start = "Since the server started";
    cache_blocked = "Blocked releases";
    cache_fetches = "Fetch log";
    cache_no_events = "None since the server started.";
    cache_outcome = "Outcome";
    cache_empty = "Nothing is cached yet. Packages appear when a client downloads them.";
    cached_version_stored = "Stored";
    cached_version_goes = "It is deleted at once, and cannot be restored. The next request fetches \
        it again, if the upstream still has it.";

    // The settings of a cache.
    upstream_connection = "Connection";
    upstream_offline_switch = "Offline: serve only what is stored";
    upstream_user = "Upstream user";
    upstream_user_help = "Without one, the secret is sent as a bearer token.";
    upstream_secret = "New password or token";
    upstream_secret_help = "It is never shown. Enter it again if you change the host, the proxy, \
        the certificates or the credential origins.";
    upstream_origins = "Credential origins";
    upstream_origins_help = "Other servers that may receive the credentials, comma-separated.";
    upstream_proxy = "HTTP proxy";
    upstream_proxy_help = "As http://USER:PASSWORD@HOST:PORT. The user and password are optional, \
        and never shown.";
    upstream_ca = "The only certificates to trust (PEM)";
    upstream_keys = "Upstream keys for groups (gpg --armor --export)";
    checksum_database = "Checksum database URL";
    list_ttl = "Revalidate lists after";
    duration_invalid = "Enter a duration, such as 30 s, 5 min or 3 d, or 0.";
    release_rules = "Rules for releases";
    release_patterns = "NAME or NAME@VERSION, comma-separated. * matches any text, as in debug@4.4.*.";
    release_min_age = "Minimum age";
    release_min_age_help = "Such as 3 d. Younger releases are blocked.";
    release_exempt = "Exempt from the minimum age";
    release_allow = "Allow only";
    release_block = "Block";

    // Groups.
    group_resolution = "The hosted members that have or ever had a name serve it. Otherwise, unless it is \
        claimed or assigned, it stays with the first cache that has served it. The members' \
        permissions apply, also in a public group.";
    group_members_help = "Hosted repositories and caches of this format, in order and comma-separated.";
    group_claims = "Claimed prefixes";
    group_claims_help = "Names that begin with one are never requested upstream. Comma-separated.";
    group_lookup = "Which member serves a name?";
    group_look_up = "Look up";
    reserved_names = "Reserved names";
    reserved_names_why = "Groups never request the name of a deleted package upstream, so that a \
        public package cannot take its place. Clients get \"not found\" instead.";
    no_reserved_names = "No deleted package reserves a name.";
    name_release = "Release name";
    name_release_effect = "Groups may then serve an upstream package of this name, from any \
        publisher, to clients that still depend on yours.";

    // Clean-up.
    cleanup = "Clean-up";
    cleanup_rules = "Rules";
    cleanup_rules_help = "0 turns a rule off. Preview the rules to save or run them.";
    cleanup_keep_last = "Releases to keep per package";
    cleanup_unread = "Delete after days without a download";
    cleanup_prereleases = "Delete prereleases after days";
    cleanup_untagged = "Delete untagged images after days";
    cleanup_max_size = "Maximum size";
    cleanup_combined = "This rule spares the releases to keep.";
    cleanup_save = "Save rules";
    cleanup_only_listed = "Delete now deletes only the listed versions. Saved rules delete all.";
    cleanup_run = "Delete now";
    cleanup_hosted_effect = "Saved rules run once a day. Deleted versions can be restored for a \
        limited time.";
    cleanup_cache_effect = "Saved rules run every 10 minutes. Deleted versions cannot be restored, \
        only fetched again.";
    cleanup_last = "Last clean-up";
    cleanup_counts(versions, size) = "Versions: {versions} ({size})";
    cleanup_kept = "Kept";
}
