//! Texts for alerts, their silences and recipients, and background jobs.

texts! {
    alerts_why = "Everything that needs attention, on all nodes. An alert ends by itself once its cause is gone.";
    alerts_show_all = "All alerts";
    alerts_attention = "Online, but something needs attention";
    alerts_job_degraded = "Degraded: a background job has failed";
    alerts_since(time) = "Since {time}.";
    alerts_open = "Show deliveries";

    alerts_job = "A background job is not working.";
    alerts_replication = "Replication is incomplete.";
    alerts_notification = "Events are not delivered.";
    alerts_target = "A target is failing.";
    alerts_repository = "A repository has a problem.";
    alerts_report = "A report cannot be written.";
    alerts_provisioning = "A declared grant or secret is not in effect.";
    alerts_unsent = "Alerts cannot be sent.";
    alerts_other = "Alert.";

    alerts_silence = "Silence";
    alerts_silence_one(alert) = "Silence {alert}";
    alerts_silence_for = "Silence it for";
    alerts_silence_why = "Until then it is not sent, and is left out of the badge and the metrics. It stays on this page.";
    alerts_silenced_until(time) = "Silenced until {time}.";
    alerts_all_silenced = "All alerts are silenced";
    alerts_silences = "Silences";
    alerts_covers = "Alert or kind";
    alerts_until = "Until";
    alerts_unsilence = "End silence";
    alerts_unsilence_one(alert) = "End silence of {alert}";

    alerts_settings = "Recipients and thresholds";
    alerts_configure = "Configure";
    alerts_saved = "Saved, and tested";
    alerts_test = "Send test";
    alerts_nowhere = "Alerts are not sent anywhere yet.";
    alerts_target_label = "Webhook or broker";
    alerts_target_help = "The name of a target. Create it on the Targets page first.";
    alerts_mail = "Mail addresses";
    alerts_mail_help = "Separated by commas. The server needs the settings mail.host and mail.from.";
    alerts_delay = "Seconds before a start or end is sent";
    alerts_storage = "Storage threshold, in percent";
    alerts_lag = "Lag threshold of destinations, in seconds";
    alerts_none_set = "None";

    alerts_jobs = "Background jobs";
    alerts_jobs_all = "Show all jobs";
    alerts_jobs_work = "No job is failing.";
    alerts_jobs_missing(nodes) = "These nodes did not report their jobs: {nodes}.";
    alerts_job_name = "Job";
    alerts_last_success = "Last success";
    alerts_last_error = "Last error";
}
