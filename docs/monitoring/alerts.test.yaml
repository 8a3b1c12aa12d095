# For `promtool test rules`. Each case lists all alerts that fire.
rule_files: [alerts.yaml]
tests:
  - name: an ordinary day, with a restart, mistakes of clients and a drive that was once full
    interval: 1m
    input_series:
      - {series: 'up{job="coffer"}', values: 1x200}
      - {series: 'coffer_drive_total_bytes', values: 1000x200}
      - {series: 'coffer_drive_available_bytes', values: 10x200}
      - {series: 'coffer_drive_reusable_bytes', values: 600x200}
      - {series: 'coffer_ready', values: 1x115 0x2 1x9}
      - {series: 'coffer_uptime_seconds', values: 0+60x115 0+60x9}
      - {series: 'coffer_alerts{kind="oneCopy", severity="info"}', values: 1x200}
      - {series: 'coffer_s3_requests_total{status="404"}', values: 0+50x200}
      - {series: 'coffer_s3_requests_total{status="501"}', values: 0+50x200}
      - {series: 'coffer_s3_connections_gave_way_total', values: 7x200}
      - {series: 'coffer_log_dropped_lines_total', values: 7x200}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 118m
        exp_samples: []

  - name: two nodes report one list, in which an alert starts and ends
    interval: 1m
    input_series:
      - {series: 'up{job="coffer"}', values: 1x200}
      - {series: 'coffer_alerts{instance="a", kind="replication", severity="warning"}', values: 0 1x9 0x9}
      - {series: 'coffer_alerts{instance="b", kind="replication", severity="warning"}', values: 0 1x9 0x9}
      - {series: 'coffer_cluster_has_leader{instance="a"}', values: 1x20}
      - {series: 'coffer_cluster_has_leader{instance="b"}', values: 1x20}
      - {series: 'coffer_alerts{instance="a", kind="noBackup", severity="info"}', values: 1x20}
      - {series: 'coffer_alerts{instance="a", kind="job", severity="warning"}', values: 0x20}
      - {series: 'coffer_alerts_timestamp_seconds{instance="a"}', values: 0+60x10 600x10}
    promql_expr_test:
      - expr: count by (alertname, kind, severity) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="CofferAlert", kind="replication", severity="warning"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="CofferAlertsStale"}', value: 1}

  - name: two single servers and two clusters under one job
    interval: 1m
    input_series:
      - {series: 'up{job="coffer"}', values: 1x9}
      - {series: 'coffer_alerts{instance="a", kind="job", severity="warning"}', values: 1x9}
      - {series: 'coffer_alerts{instance="b", kind="job", severity="warning"}', values: 1x9}
      - {series: 'coffer_alerts{instance="c", cluster="east", kind="job", severity="warning"}', values: 1x9}
      - {series: 'coffer_alerts{instance="d", cluster="west", kind="job", severity="warning"}', values: 1x9}
      - {series: 'coffer_cluster_has_leader{instance="c", cluster="east"}', values: 1x9}
      - {series: 'coffer_cluster_has_leader{instance="d", cluster="west"}', values: 1x9}
    promql_expr_test:
      - expr: count by (alertname, instance, cluster) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="CofferAlert", instance="a"}', value: 1}
          - {labels: '{alertname="CofferAlert", instance="b"}', value: 1}
          - {labels: '{alertname="CofferAlert", cluster="east"}', value: 1}
          - {labels: '{alertname="CofferAlert", cluster="west"}', value: 1}

  - name: no answer
    interval: 1m
    input_series:
      - {series: 'up{job="coffer"}', values: 1 0x9}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="CofferDown"}', value: 1}

  - name: no target
    interval: 1m
    input_series:
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="CofferDown"}', value: 1}

  - name: a drive that fails
    interval: 1m
    input_series:
      - {series: 'up{job="coffer"}', values: 1x200}
      - {series: 'coffer_ready', values: 0x20}
      - {series: 'coffer_s3_requests_total{status="200"}', values: 0+90x20}
      - {series: 'coffer_s3_requests_total{status="503"}', values: 0+10x20}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="CofferNotReady"}', value: 1}
          - {labels: '{alertname="CofferServerErrors"}', value: 1}

  - name: less and less room
    interval: 1m
    input_series:
      - {series: 'up{job="coffer"}', values: 1x200}
      - {series: 'coffer_drive_total_bytes', values: 1000x200}
      - {series: 'coffer_drive_available_bytes', values: 450-1x200}
      - {series: 'coffer_drive_reusable_bytes', values: 0x200}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="CofferDriveFillingUp"}', value: 1}

  - name: too much load
    interval: 1m
    input_series:
      - {series: 'up{job="coffer"}', values: 1x200}
      - {series: 'coffer_uptime_seconds', values: 0 60 0 60 0 60 0+60x20}
      - {series: 'coffer_s3_connections_gave_way_total', values: 0+5x30}
      - {series: 'coffer_log_dropped_lines_total', values: 0+5x30}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="CofferRestarting"}', value: 1}
          - {labels: '{alertname="CofferOutOfConnections"}', value: 1}
          - {labels: '{alertname="CofferLogDropped"}', value: 1}

  - name: one node of three fails
    interval: 1m
    input_series:
      - {series: 'up{job="coffer"}', values: 1x20}
      - {series: 'coffer_cluster_tolerated_failures', values: 0x20}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="CofferClusterAtRisk"}', value: 1}
