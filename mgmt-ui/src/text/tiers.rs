//! Texts about tiers.

texts! {
    tiers = "Tiers";
    tiers_why = "A tier moves the data of a storage class to another S3 store. Clients still read it from here.";
    tiers_none = "No tiers yet. The data of all storage classes stays on the drives.";
    tiers_alert = "A tier needs attention";

    // Figures and the table.
    tiers_bytes = "In tiers";
    tiers_waiting = "Waiting to move";
    tiers_restoring(count) = "Restoring: {count}";
    tiers_backups = "Dependent backups";
    tiers_oldest_backup(time) = "Oldest: {time}";
    tiers_stored = "Moved";
    tiers_versions(count) = "Versions: {count}";
    tiers_queued = "Waiting";
    tiers_deleted = "Files to remove";
    tiers_at_most(count) = "At most {count}";
    tiers_checked(time) = "Last check: {time}";
    tiers_unchecked = "Not checked yet";
    tiers_unavailable = "Unavailable";
    tiers_damaged = "Damaged";
    tiers_drained = "Drained";
    tiers_shared = "Shared";
    tiers_moving = "Moving";

    // Creating.
    tiers_new = "Create tier";
    tiers_bucket_help = "BUCKET or BUCKET/PREFIX at the target. A test file is written, read and deleted there.";
    tiers_remote_class = "Remote storage class";
    tiers_remote_help = "The class to request at the target. It must be readable without a restore.";
    tiers_keep_days = "Days to keep deleted data";
    tiers_keep_days_help = "How long the files of deleted versions stay in the tier. The default is 1.";
    tiers_minio = "MinIO tier";
    tiers_minio_help = "An import keeps the transition rules for the MinIO tier with this name.";
    tiers_cost = "Check the provider's prices.";
    tiers_cost_why = "Each file is downloaded once after its upload, to verify it. Providers may \
        charge for retrieval and traffic, and for a minimum size and storage time.";
    tiers_save = "Test and create";
    tiers_edit_one(class) = "Edit tier {class}";
    tiers_created = "Tier created";

    // Confirming.
    tiers_unconfirmed(class) = "{class} is not confirmed.";
    tiers_unconfirmed_why = "Objects that had the class before the tier stay on the drives.";
    tiers_rules_wait(class) = "Lifecycle rules for {class} wait for confirmation.";
    tiers_rules_wait_why(buckets) = "They move no data in these buckets: {buckets}.";
    tiers_confirm = "Confirm";
    tiers_confirm_one(class) = "Confirm tier {class}";
    tiers_confirm_effect = "Versions that have the class and are still on the drives move to the \
        tier. Lifecycle rules from before the tier begin to move data too.";
    tiers_preview_none = "No existing versions or rules are affected.";
    tiers_preview_grew = "more would move now, so nothing was confirmed: review the new preview";
    tiers_has_rules = "Its rules will move more";

    // Draining, claiming and deleting.
    tiers_drain_one(class) = "Drain tier {class}";
    tiers_drain_effect(size) = "All its data ({size}) moves back to the drives, and new versions \
        stay there. The provider may charge for the download.";
    tiers_keep_one(class) = "Cancel drain of tier {class}";
    tiers_keep_effect = "New versions move to the tier again. Confirm the tier to also move those \
        that are on the drives.";
    tiers_claim = "Claim";
    tiers_claim_one(class) = "Claim tier {class}";
    tiers_claim_effect(count) = "Other copies of this store that use the tier: {count}. Claim it \
        only if they are gone for good. This store then deletes files from the tier again, and a \
        copy that is only stopped can permanently lose objects.";
    tiers_claim_force = "Accept that all its files are lost";
    tiers_delete_one(class) = "Delete tier {class}";
    tiers_delete_effect = "A tier can be deleted once it is drained and the files of deleted \
        versions have been removed.";
    tiers_force = "Force: leave the remaining files in the bucket";

    // Backups.
    tiers_release = "Release backups";
    tiers_release_effect(count, oldest) = "Backups that refer to data in tiers: {count}, the oldest \
        from {oldest}. A released backup permanently loses the tiered objects that are deleted here.";
    tiers_release_before = "Release those made before";
    tiers_include = "Include the data in tiers";
    tiers_left_out(size) = "Without {size} in tiers. A restore needs the tiers.";
    tiers_included(size) = "Includes {size} from tiers.";
}
