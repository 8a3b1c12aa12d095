//! Texts about bucket quotas and rate limits.

texts! {
    limits = "Limits";
    limits_why = "Bucket quotas and rate limits, for all accounts.";
    limits_quotas = "Bucket quotas";
    limits_quota = "Quota";
    limits_used = "Used";
    limits_rates = "Rate limits";
    limits_subject = "Principal";
    limits_subject_help = "key:ID, user:NAME, account:NAME or address:IP. The name * means each one.";
    limits_requests = "Requests per second";
    limits_bytes = "Bytes per second";
    limits_zero_help = "0 is unlimited.";
    limits_size_help = "Enter a size such as 100 MiB.";
    limits_count_help = "Enter a whole number.";
    limits_unlimited = "Unlimited";
    limits_set_quota = "Set quota";
    limits_set_rate = "Set rate limit";
    limits_remove(name) = "Remove the limit of {name}";
    limits_throttled = "Throttled in the last 15 minutes";
    limits_rejected = "Rejected requests";
    limits_delayed = "Delayed bytes";
    limits_bandwidth_help = "Enter a size such as 100 MiB. 0 is unlimited.";
    limits_edit(name) = "Edit the limit of {name}";
    limits_remove_effect = "The limit stops applying immediately.";
    limits_exists = "this already has a limit: close this dialog and edit that one";
    limits_full = "Full";
    limits_usage(used, quota) = "{used} of {quota} used.";
    limits_no_quota = "This bucket has no quota.";
}
