# Alert rules for Prometheus. They expect the job to be named "coffer".
groups:
  - name: coffer
    rules:
      # Deleted space stays with the store, so the file system alone would never show it again.
      - record: coffer:room_bytes
        expr: coffer_drive_available_bytes + coffer_drive_reusable_bytes

      - alert: CofferDown
        expr: up{job="coffer"} == 0 or absent(up{job="coffer"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Coffer does not answer. Read its log: a start that is refused says what to do."

      - alert: CofferNotReady
        expr: coffer_ready == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Coffer runs but does not serve. `coffer health` says why."

      - alert: CofferWritesRefused
        # On a drive with a little room, only large uploads fail.
        expr: |
          coffer_writes_refused == 1
          or sum without (op, status) (increase(coffer_s3_requests_total{status="503"}[15m])) > 0
          and coffer:room_bytes / coffer_drive_total_bytes < 0.15
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Writes are refused. `coffer health` says why; see docs/operations/full-drive.md."

      - alert: CofferDamage
        expr: coffer_damaged > 0
        labels: {severity: critical}
        annotations:
          summary: "Stored data is damaged. The console names the objects: delete and restore them, and test the drive."

      - alert: CofferDriveOutOfService
        expr: coffer_member_in_service == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A drive is out of service. `coffer status` names it: bring it back or replace it. See docs/operations/drives.md."

      - alert: CofferNoBackup
        expr: coffer_backup_exists == 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "There is no good backup. See docs/operations/backup.md."

      - alert: CofferBackupFailing
        expr: coffer_backup_failing == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The last backup has failed, is damaged or is overdue. The console says which."

      - alert: CofferDriveNearlyFull
        expr: coffer:room_bytes / coffer_drive_total_bytes < 0.15
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Less than 15 % of the drive is left. See docs/operations/full-drive.md."

      - alert: CofferDriveFillingUp
        expr: |
          predict_linear(coffer:room_bytes[6h], 3 * 86400) < 0
          and coffer:room_bytes / coffer_drive_total_bytes < 0.5
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "At this pace the drive is full within three days. See docs/operations/full-drive.md."

      - alert: CofferServerErrors
        expr: |
          sum without (op, status) (rate(coffer_s3_requests_total{status=~"5..", status!="501"}[5m]))
          / sum without (op, status) (rate(coffer_s3_requests_total[5m])) > 0.01
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of the S3 requests fail on the server. Its log has the reasons."

      - alert: CofferRestarting
        expr: resets(coffer_uptime_seconds[30m]) >= 3
        labels: {severity: warning}
        annotations:
          summary: "Coffer keeps restarting. Read its log, and see whether it runs out of memory."

      - alert: CofferOutOfConnections
        expr: rate(coffer_s3_connections_gave_way_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Connections are closed to admit new ones. Raise limits.connections."

      - alert: CofferLifecycleFailing
        expr: increase(coffer_lifecycle_failures_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Lifecycle rules keep failing, so expired objects stay. The server's log has the reason."

      - alert: CofferClockJumped
        expr: coffer_clock_jump_seconds > 0
        labels: {severity: warning}
        annotations:
          summary: "The server's clock has jumped. If it is wrong, correct it within 24 hours; see docs/operations/durability.md."

      - alert: CofferFollowerFailing
        expr: coffer_declarative_followers_failing > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A repository cannot follow its source. `coffer registry replication` has the reason."

      - alert: CofferLogDropped
        expr: increase(coffer_log_dropped_lines_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Log lines are dropped because nothing reads them. Check the log collector."

      - alert: CofferNoLeader
        expr: coffer_cluster_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "This node cannot reach a majority of the cluster. `coffer node list` names the nodes that are away."

      - alert: CofferNodeAway
        expr: coffer_cluster_nodes{state="away"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A node is away. Start it again, or replace it and run `coffer node remove`."

      - alert: CofferClusterAtRisk
        expr: coffer_cluster_tolerated_failures == 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "The failure of one more node would cause an outage. See `coffer node list`."

      - alert: CofferCertificateNotRenewed
        expr: coffer_acme_failing == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The TLS certificate cannot be ordered. `coffer status` and the log say why."

      - alert: CofferAuditFileBehind
        expr: coffer_audit_file_behind == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The audit file is behind. `coffer status` says why."

      - alert: CofferDeliveryBehind
        expr: coffer_delivery_lag_seconds > 15 * 60
        labels: {severity: warning}
        annotations:
          summary: "A destination is more than 15 minutes behind. `coffer bucket {{ $labels.kind }} status` says why."

      - alert: CofferDeliveryBacklog
        expr: coffer_delivery_backlog > 0.1 * coffer_delivery_backlog_limit
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A backlog is above 10 % of its limit. `coffer bucket {{ $labels.kind }} status` names the destination."

      - alert: CofferEventsLost
        expr: coffer_delivery_lost_events > 0
        labels: {severity: critical}
        annotations:
          summary: "Events were dropped or skipped. See `coffer bucket notification status`, then run `coffer bucket notification acknowledge BUCKET`."

      - alert: CofferReplicationKeysFailed
        expr: coffer_delivery_failed_keys > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Some keys cannot be replicated. `coffer bucket replication status` names the bucket."
