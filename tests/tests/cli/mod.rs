//! The commands for users, groups, policies, keys, buckets, shares and jobs.
