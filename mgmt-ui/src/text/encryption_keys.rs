//! Texts for the page of encryption keys.

texts! {
    kms_keys = "Encryption keys";
    kms_about = "The keys that encrypt this account's objects. They never leave the server.";
    kms_none = "No keys yet. Create one for SSE-KMS; the keys for SSE-S3 and for requests that name \
        no key are created on first use.";
    kms_create = "Create key";
    kms_name_help = "Letters, digits, dots, hyphens and underscores. Clients send it as the key ID.";
    kms_managed = "For SSE-S3";
    kms_default = "For SSE-KMS without a key ID";
    kms_enabled = "Enabled";
    kms_disabled = "Disabled";
    kms_pending = "Pending deletion";
    kms_deletable_at(time) = "Can be deleted from {time}";
    kms_default_of = "Default for buckets";
    kms_rotated = "Last rotated";
    kms_used_by = "Used by";
    kms_usage_title(name) = "What uses the key {name}";
    kms_is_default_of(buckets) = "Default encryption of: {buckets}.";
    kms_unused = "No object is encrypted with this key.";
    kms_rotate_title(name) = "Rotate the key {name}?";
    kms_rotate_about = "New objects use a new version of the key. Existing objects are not \
        rewritten, and stay readable.";
    kms_enable = "Enable";
    kms_disable = "Disable";
    kms_disable_title(name) = "Disable the key {name}?";
    kms_disable_about = "Its objects cannot be read, and none can be written with it, until you \
        enable it again.";
    kms_schedule = "Schedule deletion";
    kms_schedule_title(name) = "Schedule the deletion of the key {name}?";
    kms_schedule_about = "The key stops working now. After the waiting period you can delete it; \
        nothing is deleted automatically, and you can cancel until then.";
    kms_still_default(buckets) = "First change the default encryption of the buckets that use this \
        key: {buckets}.";
    kms_wait = "Waiting period in days";
    kms_cancel = "Cancel deletion";
    kms_delete = "Delete key";
    kms_delete_title(name) = "Permanently delete the key {name}?";
    kms_delete_about = "Objects that are encrypted with it can never be read again. This cannot be \
        undone.";
    kms_unavailable = "Unavailable";
    kms_external(key, version) = "Needs the key {key} of the key service, from version {version} on";
    kms_external_unusable(name, problem) = "The key {name} cannot be used now: {problem}.";
    kms_service_key = "Key in the key service";
    kms_service_key_help = "An existing Transit key. Back up the service first: if it loses that key, \
        nothing can decrypt the objects.";
    key_service_none = "Key service: not configured.";
    key_service_connecting = "Key service: connecting.";
    key_service_available = "Key service: available.";
    key_service_failed = "Key service: failed.";
    key_service_about = "Vault or OpenBao can wrap the store key, and hold named keys.";
    key_service_wraps(key, version) = "Version {version} of its key {key} wraps the store key.";
    key_service_blocked(why) = "No key can be created in the key service now: {why}.";
    key_service_help = "About key services";
    key_service_alert = "A key or the key service needs attention.";
    server_keys = "Server keys";
    server_keys_help = "How to rotate them";
    store_key_named(id) = "Store key {id}.";
    store_key_about = "It encrypts all secrets.";
    store_key_how = "Rotate it with `coffer store-key rotate --new-key-file FILE`";
    store_key_rotate = "Rotate the store key";
    backup_key = "Store key";
    backup_key_included = "Included";
    backup_key_missing = "Not included";
    store_key_rotate_effect = "New backups cannot be restored without the new key. Afterwards, copy \
        store.key from a drive to a safe place.";
    store_key_overlap = "Copy the new key to a safe place. If your backups include the key, run \
        `coffer backup create` with `--passphrase-file` again. Then retire the previous key.";
    store_key_retire = "Retire previous key";
    store_key_skip_offline = "Lock out offline nodes until they get the new key";
    store_key_retire_effect = "The server then starts only with the new key. Keep the previous key \
        for older backups.";
    signing_key_title = "Signing key.";
    signing_key_about = "It signs tokens and temporary keys.";
    signing_key_rotate = "Rotate the signing key";
    signing_key_effect = "All existing tokens and temporary keys of all accounts expire with the old key.";
    root_key_title = "Root key.";
    root_key_how = "Rotate it with `coffer root-key rotate`";
}
