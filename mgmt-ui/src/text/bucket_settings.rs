//! Texts for tags, ACLs, object lock and encryption, and for the cards that edit bucket settings.

texts! {
    // Creating a bucket.
    name_has_uppercase = "Uppercase letters are not allowed.";
    name_has_character(character) = "The character \"{character}\" is not allowed.";
    name_has_bad_end = "The name, and each part between dots, must begin and end with a lowercase \
        letter or a digit.";
    create_lock_needs_versioning = "Versioning is on and cannot be suspended, because object lock \
        protects individual versions.";
    create_copy_from = "Copy settings from";
    create_copy_from_help = "Optional. Copies another bucket's versioning, encryption, lifecycle \
        rules, CORS, website, ownership, tags and, with object lock, default retention. Its \
        objects, policy and ACL are not copied.";
    create_copies_retention(bucket, period) = "As in {bucket}, new versions will be retained for \
        {period} in compliance mode.";
    create_encryption_as_copied = "None, or as copied";

    // The cards.
    setting_changed = "someone else changed this setting while you were editing it";
    setting_on = "On";
    setting_off = "Off";
    setting_none = "None";
    panel_changed = "the object was changed by someone else; cancel and try again";

    // Tags.
    tags_about = "Up to 50 labels for the bucket. Objects have tags of their own.";
    tags_object_about = "An object has up to 10 tags, which policies and lifecycle rules can match. \
        Changing them adds no version.";
    tags_none = "No tags.";
    tags_edit = "Edit tags";
    tags_add = "Add tag";

    // Public access.
    bucket_is_public_by_acl = "This bucket is public: its ACL grants access outside this account.";
    bucket_is_public_by_both = "This bucket is public: both its policy and its ACL grant access \
        outside this account.";
    bucket_may_have_public_objects = "This bucket is not public, but ACLs are enabled and can make \
        individual objects public.";
    block_title = "Block Public Access";
    block_about = "Four settings that keep ACLs and the bucket policy from making data public.";
    block_edit = "Edit Block Public Access";
    block_acls = "Reject new public ACLs";
    block_ignore_acls = "Ignore existing public ACLs";
    block_policy = "Reject new public policies";
    block_restrict = "Limit a public policy to this account";

    // Ownership and ACLs.
    ownership = "Object ownership";
    ownership_about = "Enable ACLs only for applications that depend on them, for example by \
        uploading with public-read. Otherwise policies alone decide.";
    ownership_edit = "Edit ownership";
    ownership_enforced = "ACLs disabled: bucket owner enforced";
    ownership_preferred = "ACLs enabled: bucket owner preferred";
    ownership_writer = "ACLs enabled: object writer";
    acl_bucket = "Bucket ACL";
    acl_bucket_about = "Read lists the bucket, and Write adds objects to it. Reading an object \
        depends on that object's ACL.";
    acl_object = "Object ACL";
    acl_edit = "Edit ACL";
    acl_not_copied = "ACLs are not carried over: under its new name, an object is private unless a \
        policy says otherwise.";
    acl_disabled = "ACLs are disabled by the bucket's object ownership setting.";
    acl_owner(owner) = "Owner: {owner}";
    acl_add = "Add grant";
    acl_add_public = "Add public read";
    acl_grantee = "Grantee";
    acl_grantee_help = "An account's canonical ID, allUsers or authenticatedUsers.";
    acl_permission = "Permission";
    acl_read = "Read";
    acl_write = "Write";
    acl_read_acl = "Read the ACL";
    acl_write_acl = "Change the ACL";
    acl_full_control = "Full control";
    acl_any_account = "Users of any account";
    acl_log_delivery = "Log delivery";
    acl_is_public = "This ACL is public. The bucket's public access block can reject or ignore it.";

    // Object lock.
    lock = "Object lock";
    lock_about = "Object lock keeps versions from being deleted, until a date or while they are \
        under a legal hold.";
    lock_enable = "Enable object lock";
    lock_irreversible = "Object lock cannot be disabled later.";
    lock_irreversible_about = "Versioning can no longer be suspended, and the bucket cannot be \
        deleted while it holds a locked version.";
    lock_edit = "Configure object lock";
    lock_is_off = "Object lock is disabled.";
    lock_is_on = "Object lock is enabled, without a default retention.";
    lock_is_on_with(period, mode) = "Object lock is enabled. New versions are retained for {period} \
        in {mode} mode.";
    lock_needs_versioning = "Object lock requires versioning. Enable it first.";
    lock_keeps_versioning = "Versioning cannot be suspended while object lock is enabled.";
    lock_prevents_emptying = "A bucket with object lock cannot be emptied in one step. Select its \
        objects and delete all their versions instead.";
    lock_keeps_versions = "This bucket has object lock. Locked versions are kept, unless their \
        retention is bypassed, and the job reports each of them.";
    lock_default = "Default retention";
    lock_default_about = "It applies to new versions. Existing versions keep their retention.";
    lock_period = "Retention period";
    lock_unit = "Unit";
    lock_unit_days = "Days";
    lock_unit_years = "Years";
    one_year = "1 year";
    retention = "Retention";
    retention_edit = "Edit retention";
    retention_mode = "Retention mode";
    retention_governance = "Governance";
    retention_compliance = "Compliance";
    retention_governance_word = "governance";
    retention_compliance_word = "compliance";
    retention_governance_about = "Users with the s3:BypassGovernanceRetention permission can still \
        shorten the retention or delete the version.";
    retention_compliance_about = "Nobody, not even the root user, can shorten the retention or \
        delete the version before it ends.";
    retention_until = "Retain until";
    retention_until_help = "A date and time in your time zone, such as 2030-01-31 18:00.";
    retention_bad_time = "Enter a future date and time, such as 2030-01-31 18:00.";
    retention_none = "No retention.";
    retention_active(mode, time) = "Retained in {mode} mode until {time}.";
    retention_ended(mode, time) = "The retention in {mode} mode ended on {time}.";
    retention_bypass = "Bypass governance retention";
    hold = "Legal hold";
    hold_none = "No legal hold.";
    hold_active(user, time) = "Under a legal hold, placed by {user} on {time}, until it is lifted.";
    hold_lifted(user, time) = "No legal hold. The last one was lifted by {user} on {time}.";
    hold_place = "Place legal hold";
    hold_lift = "Lift legal hold";
    hold_place_about = "Nobody can permanently delete this version until the hold is lifted.";
    hold_lift_about = "The version can be deleted again, by users and by lifecycle rules, unless it \
        has a retention.";
    lock_version_is_locked = "The current version is locked.";

    // Encryption.
    encryption = "Encryption";
    encrypted = "Encrypted";
    encryption_default = "Default encryption";
    encryption_default_about = "It applies to new objects that request no encryption of their own. \
        Existing objects stay as they are.";
    encryption_edit = "Edit encryption";
    encryption_off = "New objects are not encrypted by default.";
    encryption_by_server = "The bucket has no default, but this server encrypts all new objects \
        (encryption.by_default).";
    encryption_managed = "Server-managed key (SSE-S3)";
    encryption_named = "Named key (SSE-KMS)";
    encryption_with_key(name) = "Key {name} (SSE-KMS)";
    encryption_default_key = "Default key (SSE-KMS)";
    encryption_customer = "Customer-provided key (SSE-C)";
    encryption_block_customer = "Reject uploads with customer-provided keys (SSE-C)";
    encryption_blocks_customer = "Uploads with customer-provided keys (SSE-C) are rejected.";
    encryption_key = "Key";
    encryption_key_default = "The default key";
    encryption_key_help = "The name of a key. Leave it empty for the default key.";
    encryption_keys_failed(why) = "the keys could not be read, so none can be chosen: {why}";
    encryption_key_unusable(name, state) = "the key {name} cannot be used; its status is: {state}";
    encryption_customer_about = "This object is encrypted with a key that only its client has \
        (SSE-C). The console cannot preview, download, share or copy it. Use an S3 client with \
        that key.";
    panel_expires = "Expires";
    panel_expires_by(time, rule) = "{time}, by the lifecycle rule {rule}";
    preview_edit_drops = "Any tags or ACL grants that you may not read will be missing from the \
        saved object.";
    audit_writes_on = "Object writes and deletions are recorded.";
    audit_writes_off = "Object writes and deletions are not recorded.";
    audit_writes_start = "Enable audit logging";
    audit_writes_stop = "Disable audit logging";
    audit_writes_effect = "This applies to new requests. Existing entries are kept.";
    topic_protection = "Data protection";
    topic_protection_has = "Versioning, lock, encryption";
    topic_permissions = "Permissions";
    topic_permissions_has = "Public access, policy, ACL";
    topic_web = "Web";
    topic_web_has = "CORS, static website";
    topic_management = "Management";
    topic_management_has = "Tags, compression, quota, incomplete uploads, audit log";
    bucket_empty_keeps_newer = "Objects written after this dialog opened are kept.";
    compression = "Compression";
    compression_edit = "Edit compression";
    compression_mode = "Objects to compress";
    compression_default = "Server default";
    compression_off = "Off";
    compression_unencrypted = "Unencrypted objects";
    compression_all = "All objects except SSE-C";
    compression_by_default(mode) = "{mode} (server default)";
    compression_saves(saved, size) = "Saves {saved} of {size}.";
    compression_saved = "Saved by compression";
    compression_about = "This applies to new objects. If encrypted objects are compressed, their \
        stored size reveals something about their content.";
    topic_danger = "Danger zone";
}
