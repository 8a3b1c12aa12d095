//! Texts about the standby site.

texts! {
    site = "Standby site";
    site_why = "A second Coffer that follows this one, and takes over when it is lost.";
    site_none = "This site is not paired. Create a target with the root key of an empty Coffer, and pair with it.";
    site_help = "Read the guide";
    site_pair = "Pair";
    site_pair_title = "Pair with a standby";
    site_target = "Target";
    site_target_help = "The name of a target with the other Coffer's S3 URL and root key. That Coffer must be empty.";
    site_own_url = "This site's URL";
    site_own_url_help = "Where the other Coffer reaches this one's S3 port. By default, the URL that this one announces.";
    site_plaintext = "Let keys and passwords travel without TLS";
    site_promote = "Promote";
    site_promote_title = "Promote this site";
    site_promote_effect = "The primary stops its writes, sends its backlog, and becomes the standby. Nothing is lost. Applications must then use this site.";
    site_force = "Force";
    site_force_title = "Promote without the primary";
    site_force_effect(time) = "Changes that the primary acknowledged since {time} may be missing. If it still runs, it accepts writes until it reaches this site, so stop it first.";
    site_force_effect_incomplete = "This site is not known to have had a complete copy, so anything may be missing. If the primary still runs, stop it first.";
    site_unpair = "Unpair";
    site_unpair_title = "End the pair";
    site_unpair_effect = "This site keeps its data and accepts writes. The other site is not told. A pair can be formed again only with an empty standby.";
    site_lag = "Lag";
    site_until(time) = "Complete until {time}";
    site_incomplete = "Not complete yet";
    site_backlog = "Changes waiting";
    site_pending(count) = "Buckets being sent or compared: {count}";
    site_failed = "Failed keys";
    site_column = "Site";
    site_address = "Address";
    site_role = "Role";
    site_summary(role, url) = "Role: {role}, paired with {url}";
    site_this = "This site";
    site_other = "Other site";
    site_contact(time) = "Last contact: {time}";
    site_key = "Key";
    site_error = "Error";
    site_kept(bucket) = "Unsent changes were kept in {bucket}";
    site_kept_why = "A former primary had changes that never reached the other site. Copy back what you need.";
    site_kept_open = "Open the bucket";
    site_not_replicated(list) = "Not replicated: {list}.";
    site_alert = "The standby site needs attention";
}
