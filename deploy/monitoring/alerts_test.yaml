# Unit tests of the alert rules: promtool test rules alerts_test.yaml
# Most series are healthy for 40 minutes and then fail. Exactly the expected alert must fire, and not before its time.
rule_files: [alerts.yaml]
tests:
  - name: KqNoMetrics
    interval: 1m
    input_series:
      - series: 'up{job="other"}'
        values: 0+0x10
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 5m
        exp_samples: [{ labels: '{alertname="KqNoMetrics"}', value: 1 }]
  - name: KqNodeDown
    interval: 1m
    input_series:
      - series: 'up{job="kq",instance="a"}'
        values: 1+0x39 0+0x40
      - series: 'kq_metadata_session_connected{job="kq",instance="a"}'
        values: 1+0x39 stale
      - series: 'up{job="kq",instance="b"}'
        values: 1+0x80
      - series: 'kq_metadata_session_connected{job="kq",instance="b"}'
        values: 1+0x80
    promql_expr_test:
      - expr: *firing
        eval_time: 41m
        exp_samples: []
      - expr: *firing
        eval_time: 42m
        exp_samples:
          - { labels: '{alertname="KqNodeDown"}', value: 1 }
  - name: KqClusterDown
    interval: 1m
    input_series:
      - series: 'up{job="kq",instance="a"}'
        values: 1+0x39 0+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 41m
        exp_samples: []
      - expr: *firing
        eval_time: 42m
        exp_samples:
          - { labels: '{alertname="KqClusterDown"}', value: 1 }
          - { labels: '{alertname="KqNodeDown"}', value: 1 }
  - name: KqClusterDown beside a running backup
    interval: 1m
    input_series:
      - series: 'up{job="kq",instance="a"}'
        values: 1+0x39 0+0x40
      - series: 'kq_metadata_session_connected{job="kq",instance="a"}'
        values: 1+0x39 stale
      - series: 'up{job="kq",instance="b"}'
        values: 1+0x80
    promql_expr_test:
      - expr: *firing
        eval_time: 41m
        exp_samples: []
      - expr: *firing
        eval_time: 42m
        exp_samples:
          - { labels: '{alertname="KqClusterDown"}', value: 1 }
          - { labels: '{alertname="KqNodeDown"}', value: 1 }
  - name: KqQuorumLost
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kq_metadata_session_connected{job="kq"}'
        values: 1+0x39 0+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 40m
        exp_samples: []
      - expr: *firing
        eval_time: 41m
        exp_samples: [{ labels: '{alertname="KqQuorumLost"}', value: 1 }]
  - name: KqVoterOffline
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kq_voter_offline_count{job="kq"}'
        values: 0+0x39 1+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 44m
        exp_samples: []
      - expr: *firing
        eval_time: 45m
        exp_samples: [{ labels: '{alertname="KqVoterOffline"}', value: 1 }]
  - name: KqNoActiveController
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kafka_controller_kafkacontroller_activecontrollercount{job="kq"}'
        values: 1+0x39 0+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 40m
        exp_samples: []
      - expr: *firing
        eval_time: 41m
        exp_samples: [
          { labels: '{alertname="KqNoActiveController"}', value: 1 },
        ]
  - name: KqPartitionsOffline
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kafka_controller_kafkacontroller_offlinepartitionscount{job="kq"}'
        values: 0+0x39 1+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 40m
        exp_samples: []
      - expr: *firing
        eval_time: 41m
        exp_samples: [{ labels: '{alertname="KqPartitionsOffline"}', value: 1 }]
  - name: KqUnderMinIsr
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kafka_server_replicamanager_underminisrpartitioncount{job="kq"}'
        values: 0+0x39 1+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 40m
        exp_samples: []
      - expr: *firing
        eval_time: 41m
        exp_samples: [{ labels: '{alertname="KqUnderMinIsr"}', value: 1 }]
  - name: KqUnderReplicated
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kafka_server_replicamanager_underreplicatedpartitions{job="kq"}'
        values: 0+0x39 1+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 44m
        exp_samples: []
      - expr: *firing
        eval_time: 45m
        exp_samples: [{ labels: '{alertname="KqUnderReplicated"}', value: 1 }]
  - name: KqDataLoss
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kq_recovery_unacknowledged_loss_count{job="kq"}'
        values: 0+0x39 1+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 39m
        exp_samples: []
      - expr: *firing
        eval_time: 40m
        exp_samples: [{ labels: '{alertname="KqDataLoss"}', value: 1 }]
  - name: KqUncleanElection
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kafka_controller_controllerstats_uncleanleaderelections_total{job="kq"}'
        values: 0+0x39 1+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 39m
        exp_samples: []
      - expr: *firing
        eval_time: 40m
        exp_samples: [{ labels: '{alertname="KqUncleanElection"}', value: 1 }]
  - name: KqBadReplica
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kq_replica_check_fault_count{job="kq"}'
        values: 0+0x39 1+0x40
      - series: 'kq_replica_check_bad_replica_count{job="kq"}'
        values: 0+0x39 1+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 39m
        exp_samples: []
      - expr: *firing
        eval_time: 40m
        exp_samples: [{ labels: '{alertname="KqBadReplica"}', value: 1 }]
      - expr: *firing
        eval_time: 70m
        exp_samples: [{ labels: '{alertname="KqBadReplica"}', value: 1 }]
  - name: KqDataSetAside
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kq_set_aside_logs_log_count{job="kq"}'
        values: 0+0x39 1+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 54m
        exp_samples: []
      - expr: *firing
        eval_time: 55m
        exp_samples: [{ labels: '{alertname="KqDataSetAside"}', value: 1 }]
  - name: KqCompactionFailing
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kafka_log_logcleanermanager_uncleanable_partitions_count{job="kq"}'
        values: 0+0x39 1+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 54m
        exp_samples: []
      - expr: *firing
        eval_time: 55m
        exp_samples: [{ labels: '{alertname="KqCompactionFailing"}', value: 1 }]
  - name: KqTieringFailing
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kq_tiered_partition_stalled_ms{job="kq"}'
        values: 30000+0x39 400000+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 49m
        exp_samples: []
      - expr: *firing
        eval_time: 50m
        exp_samples: [{ labels: '{alertname="KqTieringFailing"}', value: 1 }]
  - name: KqQueueRecordsDropped
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kq_share_partition_expired_count{job="kq"}'
        values: 0+0x39 1+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 39m
        exp_samples: []
      - expr: *firing
        eval_time: 40m
        exp_samples: [
          { labels: '{alertname="KqQueueRecordsDropped"}', value: 1 },
        ]
  - name: KqBackupOverdue
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kq_backup_schedule_overdue_seconds{job="kq"}'
        values: 0+0x39 60+60x40
    promql_expr_test:
      - expr: *firing
        eval_time: 44m
        exp_samples: []
      - expr: *firing
        eval_time: 45m
        exp_samples:
          - { labels: '{alertname="KqBackupOverdue"}', value: 1 }
  - name: KqBackupStale
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kq_backup_age_seconds{job="kq"}'
        values: 5+0x39 1000+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 44m
        exp_samples: []
      - expr: *firing
        eval_time: 45m
        exp_samples: [{ labels: '{alertname="KqBackupStale"}', value: 1 }]
  - name: KqDiskFailed
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kq_log_directory_stalled{job="kq"}'
        values: 0+0x39 1+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 40m
        exp_samples: []
      - expr: *firing
        eval_time: 41m
        exp_samples: [{ labels: '{alertname="KqDiskFailed"}', value: 1 }]
  - name: KqDiskFull
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kq_log_directory_full{job="kq"}'
        values: 0+0x39 1+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 40m
        exp_samples: []
      - expr: *firing
        eval_time: 41m
        exp_samples: [{ labels: '{alertname="KqDiskFull"}', value: 1 }]
  - name: KqDiskFillingUp
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kq_log_directory_full_in_seconds{job="kq"}'
        values: 900000+0x39 3600+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 69m
        exp_samples: []
      - expr: *firing
        eval_time: 70m
        exp_samples: [{ labels: '{alertname="KqDiskFillingUp"}', value: 1 }]
  - name: KqBrokerBusy
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kq_process_loop_busy_share{job="kq"}'
        values: 0.5+0x39 0.9+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 54m
        exp_samples: []
      - expr: *firing
        eval_time: 55m
        exp_samples: [{ labels: '{alertname="KqBrokerBusy"}', value: 1 }]
  - name: KqCertificateExpiring
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kq_certificate_ends_in_seconds{job="kq"}'
        values: 2000000+0x39 1000000+0x40
    promql_expr_test:
      - expr: *firing
        eval_time: 54m
        exp_samples: []
      - expr: *firing
        eval_time: 55m
        exp_samples: [
          { labels: '{alertname="KqCertificateExpiring"}', value: 1 },
        ]
  - name: two clusters have one controller each, and one broker without a session is no lost quorum
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kafka_controller_kafkacontroller_activecontrollercount{job="kq"}'
        values: 1+0x10
      - series: 'kafka_controller_kafkacontroller_activecontrollercount{job="kq-test"}'
        values: 1+0x10
      - series: 'kq_metadata_session_connected{job="kq",instance="a"}'
        values: 1+0x10
      - series: 'kq_metadata_session_connected{job="kq",instance="b"}'
        values: 0+0x10
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: []
  - name: voters without a leader, and no broker
    interval: 1m
    input_series:
      - series: 'up{job="kq"}'
        values: 1+0x80
      - series: 'kafka_server_raftmetrics_current_leader{job="kq"}'
        values: -1+0x10
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="KqQuorumLost"}', value: 1 }]
