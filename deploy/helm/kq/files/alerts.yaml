# Prometheus alert rules for kq; see docs/operate/monitoring.md.
# Give each cluster one scrape job whose name starts with "kq". The Helm chart fills in its own job.
groups:
  - name: kq-availability
    rules:
      - alert: KqNoMetrics
        expr: absent(up{job=~"kq.*"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Prometheus has no kq node to scrape."
          description: "Check that the nodes exist, and that the name of their job matches these rules."
      # The second case is a job in which another target, such as a backup, is still up.
      - alert: KqClusterDown
        expr: |-
          max by (job) (up{job=~"kq.*"}) == 0
          or (min by (job) (up{job=~"kq.*"}) == 0
          and on (job) count_over_time(kq_metadata_session_connected{job=~"kq.*"}[7d])
          unless on (job) kq_metadata_session_connected{job=~"kq.*"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No broker of {{ $labels.job }} serves its metrics."
          description: "Start the nodes. If they are running, check Prometheus's network, password and CA."
      - alert: KqNodeDown
        expr: up{job=~"kq.*"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not serve its metrics."
          description: "Check that its process runs, and read its log."
      - alert: KqQuorumLost
        expr: |-
          max by (job) (kq_metadata_session_connected{job=~"kq.*"}) == 0
          or max by (job) (kafka_server_raftmetrics_current_leader{job=~"kq.*"}) < 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} has lost its metadata quorum, so no partition can get a new leader."
          description: "Start a majority of the voters. kq kraft status shows which are offline."
      - alert: KqVoterOffline
        expr: max by (job) (kq_voter_offline_count{job=~"kq.*"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} voters of {{ $labels.job }} are offline."
          description: "Start or replace them before the quorum loses its majority."
      - alert: KqNoActiveController
        expr: sum by (job) (kafka_controller_kafkacontroller_activecontrollercount{job=~"kq.*"}) != 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} has {{ $value }} active controllers instead of one."
          description: "Run kq cluster health."
      - alert: KqPartitionsOffline
        expr: sum by (job) (kafka_controller_kafkacontroller_offlinepartitionscount{job=~"kq.*"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have no leader."
          description: "Start the brokers that kq cluster health names."
      - alert: KqUnderMinIsr
        expr: sum by (job) (kafka_server_replicamanager_underminisrpartitioncount{job=~"kq.*"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} reject writes with acks=all."
          description: "Start the brokers that kq cluster health names."
      - alert: KqUnderReplicated
        expr: sum by (job) (kafka_server_replicamanager_underreplicatedpartitions{job=~"kq.*"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have a replica that is offline or lags."
          description: "Run kq cluster health."
  - name: kq-data
    rules:
      - alert: KqDataLoss
        expr: kq_recovery_unacknowledged_loss_count{job=~"kq.*"} > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} reports lost records."
          description: "Read the report with kq cluster losses, and then acknowledge it."
      - alert: KqUncleanElection
        expr: increase(kafka_controller_controllerstats_uncleanleaderelections_total{job=~"kq.*"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "An unclean leader election in {{ $labels.job }} may have lost records."
          description: "Run kq cluster losses."
      - alert: KqBadReplica
        expr: |-
          increase(kq_replica_check_fault_count{job=~"kq.*"}[15m]) > 0
          or kq_replica_check_bad_replica_count{job=~"kq.*"} > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has found a corrupt or diverged replica."
          description: "Run kq cluster verify, and check the disk."
      - alert: KqDataSetAside
        expr: |-
          kq_set_aside_logs_log_count{job=~"kq.*"} > 0
          or kq_voter_set_aside_history_count{job=~"kq.*"} > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps records or metadata that it does not serve."
          description: "Run kq doctor."
      - alert: KqCompactionFailing
        expr: max by (job, instance) (kafka_log_logcleanermanager_uncleanable_partitions_count{job=~"kq.*"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot compact some partitions."
          description: "The disk is too full, or a segment is corrupt. Run kq compact status --uncleanable for the reason; on a full disk, free some space."
      - alert: KqTieringFailing
        expr: |-
          max by (job, instance) (kq_tiered_partition_failing{job=~"kq.*"} > 0
          or kq_tiered_partition_missing_offsets{job=~"kq.*"} > 0
          or kq_tiered_partition_stalled_ms{job=~"kq.*"} > 300000)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Tiered storage fails or makes no progress on {{ $labels.instance }}."
          description: "Run kq doctor --only tiered-storage."
      - alert: KqQueueRecordsDropped
        expr: |-
          increase(kq_share_partition_discarded_count{job=~"kq.*"}[15m]) > 0
          or increase(kq_share_partition_expired_count{job=~"kq.*"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "A share group has dropped unprocessed records of {{ $labels.topic }}."
          description: "Check its workers, its dead letter topic and the topic's retention."
      - alert: KqBackupOverdue
        expr: min by (job) (kq_backup_schedule_overdue_seconds{job=~"kq.*"}) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The scheduled backups of {{ $labels.job }} have stopped, or fail."
          description: "Run systemctl status kq-backup.timer kq-backup on the machine that takes them."
      - alert: KqBackupStale
        expr: kq_backup_age_seconds{job=~"kq.*"} > 900
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The continuous backup at {{ $labels.instance }} is more than 15 minutes behind."
          description: "Read the log of kq backup create --follow."
  - name: kq-resources
    rules:
      - alert: KqDiskFailed
        expr: |-
          kafka_log_logmanager_offlinelogdirectorycount{job=~"kq.*"} > 0
          or kq_log_directory_stalled{job=~"kq.*"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "A log directory of {{ $labels.instance }} has failed or hangs."
          description: "Run kq log dirs, and check the disk."
      - alert: KqDiskFull
        expr: kq_log_directory_full{job=~"kq.*"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "A log directory of {{ $labels.instance }} is full, and rejects writes."
          description: "Add space, lower the retention, or reassign partitions."
      - alert: KqDiskFillingUp
        expr: kq_log_directory_full_in_seconds{job=~"kq.*"} < 86400
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "A log directory of {{ $labels.instance }} will be full within a day."
          description: "Add space, lower the retention, or reassign partitions."
      - alert: KqBrokerBusy
        expr: kq_process_loop_busy_share{job=~"kq.*"} > 0.8
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is near its CPU limit."
          description: "Find the load with kq top. Add brokers, or raise brokers.per.machine."
      - alert: KqCertificateExpiring
        expr: kq_certificate_ends_in_seconds{job=~"kq.*"} < 14 * 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The certificate or CA of listener {{ $labels.listener }} on {{ $labels.instance }} expires within 14 days."
          description: "Renew it, and run kq broker reload."
