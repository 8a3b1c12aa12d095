//! Texts for access logs and inventories.

texts! {
    topic_reports = "Reports";
    topic_reports_has = "Access log, inventories";
    report_destination = "Destination";
    report_to_bucket = "Destination bucket";
    report_to_bucket_help = "Deliveries use your permissions, and stop if you lose them.";
    report_to_prefix = "Destination prefix";
    report_failing(error) = "Delivery failed and will be retried: {error}.";

    logging = "Access log";
    logging_about = "Records each S3 request to this bucket in text files in a destination bucket.";
    logging_edit = "Edit access log";
    logging_none = "Requests are not logged.";
    logging_remove = "Stop logging";
    logging_key_format = "Key format";
    logging_simple = "Simple";
    logging_by_event = "Partitioned by event time";
    logging_by_delivery = "Partitioned by delivery time";

    inventories = "Inventories";
    inventories_about = "Daily or weekly lists of this bucket's objects, as CSV files in a \
        destination bucket. Saving an inventory starts a report.";
    inventories_edit = "Edit inventories";
    inventories_none = "No inventories.";
    inventory = "Inventory";
    inventory_new = "New inventory";
    inventory_id = "Inventory ID";
    inventory_id_taken = "Another inventory has this ID.";
    inventory_prefix = "Only keys with prefix";
    inventory_schedule = "Schedule";
    inventory_daily = "Daily";
    inventory_weekly = "Weekly";
    inventory_disabled = "Disabled";
    inventory_all_versions = "Include all versions";
    inventory_fields = "Optional columns";
    inventory_last = "Last report";
    inventory_pending = "None yet";
    inventory_manifest = "Manifest";
    inventory_remove = "Delete inventory";
}
