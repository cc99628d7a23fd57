# Cases for `promtool test rules`: series as the hosts of a market show them, and the alerts that must fire.
rule_files: [../../docs/alerts.yml]
evaluation_interval: 15s
tests:
  - name: a healthy market on two hosts has no alert
    interval: 15s
    input_series:
      - { series: 'up{job="bazaar"}', values: 1x40 }
      - { series: 'bazaar_leader_known{process="frontend-1"}', values: 1x40 }
      - { series: 'bazaar_host_up{process="supervisor",host="b"}', values: 1 1 0 1x37 }
      - { series: 'bazaar_host_clock_offset_seconds{process="supervisor",host="b"}', values: 0 -2 9 1x37 }
      - { series: 'bazaar_engine_failing{process="order-1"}', values: 0 1 0x38 }
      - { series: 'bazaar_purchase_counts{process="order-1"}', values: 900000x40 }
      - { series: 'bazaar_waiting_list_entries{process="order-1"}', values: 90000x40 }
    promql_expr_test:
      - { expr: 'count_over_time(ALERTS{alertstate="firing"}[10m])', eval_time: 10m, exp_samples: [] }

  - name: a dead host, whose own series vanish
    interval: 15s
    input_series:
      - { series: 'bazaar_host_up{process="supervisor",host="c",instance="a"}', values: 1 0x10 }
      - { series: 'bazaar_host_up{process="supervisor",host="c",instance="c"}', values: 1 stale }
      - { series: 'bazaar_process_up{process="order-21"}', values: 1 0x10 }
    alert_rule_test:
      - eval_time: 2m
        alertname: BazaarHostDown
        exp_alerts:
          - exp_labels: { host: c }
            exp_annotations: { summary: The host c does not answer at least one of the others. }
      - eval_time: 2m
        alertname: BazaarProcessDown
        exp_alerts:
          - exp_labels: { process: order-21 }
            exp_annotations: { summary: "order-21 is down or paused, or failed to start." }

  - name: the alert about a dead host ends when the host is removed
    interval: 15s
    input_series:
      - { series: 'bazaar_host_up{process="supervisor",host="c"}', values: 0x8 stale }
    alert_rule_test:
      - { eval_time: 3m, alertname: BazaarHostDown, exp_alerts: [] }

  - name: an engine that is down or full blames no host
    interval: 15s
    input_series:
      - { series: 'bazaar_engine_failing{process="order-1"}', values: 0 1x10 }
      - { series: 'bazaar_engine_failing{process="supervisor"}', values: 0 1x10 }
      - { series: 'bazaar_leader_known{process="frontend-1"}', values: 1 0x10 }
      - { series: 'bazaar_host_up{process="supervisor",host="b"}', values: 1x11 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="BazaarEngineFails"}', value: 1 }
          - { labels: '{alertname="BazaarNoLeader"}', value: 1 }

  - name: a dead etcd member is reported until it is replaced, also after it was removed
    interval: 1m
    input_series:
      - { series: 'bazaar_engine_servers{process="supervisor",engine="etcd",state="up"}', values: 2x19 3x10 }
      - { series: 'bazaar_engine_servers{process="supervisor",engine="etcd",state="down"}', values: 1x9 0x20 }
      - { series: 'bazaar_engine_servers_needed{process="supervisor",engine="etcd"}', values: 2x30 }
    alert_rule_test:
      - { eval_time: 4m, alertname: BazaarEngineDegraded, exp_alerts: [] }
      - eval_time: 9m
        alertname: BazaarEngineDegraded
        exp_alerts:
          - exp_labels: { engine: etcd }
            exp_annotations: { summary: "etcd lacks a server, so the next failure may stop orders." }
      - eval_time: 19m
        alertname: BazaarEngineDegraded
        exp_alerts:
          - exp_labels: { engine: etcd }
            exp_annotations: { summary: "etcd lacks a server, so the next failure may stop orders." }
      - { eval_time: 21m, alertname: BazaarEngineDegraded, exp_alerts: [] }

  - name: a single etcd member and a healthy Patroni have no alert, but the loss of one of Patroni's two standbys has
    interval: 1m
    input_series:
      - { series: 'bazaar_engine_servers{engine="etcd",state="up"}', values: 1x20 }
      - { series: 'bazaar_engine_servers{engine="etcd",state="down"}', values: 0x20 }
      - { series: 'bazaar_engine_servers_needed{engine="etcd"}', values: 1x20 }
      - { series: 'bazaar_engine_servers{engine="postgres",state="up"}', values: 2x20 }
      - { series: 'bazaar_engine_servers{engine="postgres",state="down"}', values: 0x20 }
      - { series: 'bazaar_engine_servers{engine="postgres",state="unknown"}', values: 1x9 0x10 }
      - { series: 'bazaar_engine_servers_needed{engine="postgres"}', values: 2x20 }
    alert_rule_test:
      - { eval_time: 9m, alertname: BazaarEngineDegraded, exp_alerts: [] }
      - eval_time: 19m
        alertname: BazaarEngineDegraded
        exp_alerts:
          - exp_labels: { engine: postgres }
            exp_annotations: { summary: "postgres lacks a server, so the next failure may stop orders." }

  - name: a PostgreSQL standby that is lost and still listed
    interval: 1m
    input_series:
      - { series: 'bazaar_engine_servers{engine="postgres",state="up"}', values: 3x9 2x10 }
      - { series: 'bazaar_engine_servers{engine="postgres",state="down"}', values: 0x9 1x10 }
      - { series: 'bazaar_engine_servers_needed{engine="postgres"}', values: 2x20 }
    alert_rule_test:
      - { eval_time: 9m, alertname: BazaarEngineDegraded, exp_alerts: [] }
      - eval_time: 19m
        alertname: BazaarEngineDegraded
        exp_alerts:
          - exp_labels: { engine: postgres }
            exp_annotations: { summary: "postgres lacks a server, so the next failure may stop orders." }

  - name: a disk that runs out of inodes
    interval: 1m
    input_series:
      - { series: 'bazaar_disk_free_inodes{host="a"}', values: 1000x4 0x5 }
    alert_rule_test:
      - { eval_time: 4m, alertname: BazaarInodesLow, exp_alerts: [] }
      - eval_time: 7m
        alertname: BazaarInodesLow
        exp_alerts:
          - exp_labels: { host: a }
            exp_annotations: { summary: "The disk of a has room for only 0 more files." }

  - name: a clock that is a day behind
    interval: 15s
    input_series:
      - { series: 'bazaar_host_clock_offset_seconds{process="supervisor",host="b"}', values: 0 -86400x10 }
    alert_rule_test:
      - eval_time: 1m
        alertname: BazaarClocksDiffer
        exp_alerts:
          - exp_labels: { host: b }
            exp_annotations: { summary: "The clock of b differs from another host's by 1d 0h 0m 0s." }

  - name: full disks, and nearly as many customers as can be counted
    interval: 15s
    input_series:
      - { series: 'bazaar_disk_full{process="order-1"}', values: 0 1x10 }
      - { series: 'bazaar_disk_full{process="order-2"}', values: 0 1x10 }
      - { series: 'bazaar_purchase_counts{process="order-1"}', values: 960000x11 }
      - { series: 'bazaar_waiting_list_entries{process="order-1"}', values: 96000x11 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - { labels: '{alertname="BazaarDiskFull"}', value: 2 }
          - { labels: '{alertname="BazaarCustomerCountsFull"}', value: 1 }
          - { labels: '{alertname="BazaarWaitingListsFull"}', value: 1 }

  - name: of three disks, one lasts three days, one a month, and one does not fill
    interval: 5m
    input_series:
      - { series: 'bazaar_disk_free_bytes{host="a",instance="a"}', values: 86400000000-100000000x24 }
      - { series: 'bazaar_disk_free_bytes{host="a",instance="b"}', values: 86400000000-100000000x24 }
      - { series: 'bazaar_disk_free_bytes{host="b",instance="a"}', values: 86400000000-10000000x24 }
      - { series: 'bazaar_disk_free_bytes{host="c",instance="a"}', values: 2000000000x24 }
    alert_rule_test:
      - { eval_time: 30m, alertname: BazaarDiskFillsUp, exp_alerts: [] }
      - eval_time: 90m
        alertname: BazaarDiskFillsUp
        exp_alerts:
          - exp_labels: { host: a }
            exp_annotations:
              { summary: "At the rate of the last hours, the disk of a is full within four days." }
      - { eval_time: 90m, alertname: BazaarDiskLow, exp_alerts: [] }

  - name: the disk of a single host that is nearly full, and stays so
    interval: 1m
    input_series:
      - { series: 'bazaar_disk_free_bytes{process="supervisor"}', values: 524288000x5 }
    alert_rule_test:
      - eval_time: 2m
        alertname: BazaarDiskLow
        exp_alerts:
          - exp_annotations: { summary: "The disk has only 500MiB left." }

  - name: wrong credentials that go on, at two front-ends together
    interval: 1m
    input_series:
      - {
          series: 'bazaar_access_refusals_total{process="frontend-1",reason="wrong-credentials"}',
          values: 0+45x15,
        }
      - {
          series: 'bazaar_access_refusals_total{process="frontend-2",reason="wrong-credentials"}',
          values: 0+45x15,
        }
    alert_rule_test:
      - eval_time: 12m
        alertname: BazaarWrongCredentials
        exp_alerts:
          - exp_annotations: { summary: "1.5 requests a second have a wrong key or token." }

  - name: an archive that fails for so long that it gets a gap
    interval: 1m
    input_series:
      - { series: 'bazaar_archive_lag_seconds{process="order-1"}', values: 1x5 60+60x10 1x40 }
      - { series: 'bazaar_archive_restorable{process="order-1"}', values: 1x16 0x35 1x5 }
      - { series: 'bazaar_archive_full_copy_timestamp_seconds{process="order-1"}', values: 1x57 }
      - { series: 'bazaar_archive_gaps{process="order-1"}', values: 0x52 1x5 }
    alert_rule_test:
      - { eval_time: 5m, alertname: BazaarArchiveBehind, exp_alerts: [] }
      - eval_time: 10m
        alertname: BazaarArchiveBehind
        exp_alerts:
          - exp_labels: { process: order-1 }
            exp_annotations: { summary: "order-1 has not written the archive for 5m 0s." }
      - { eval_time: 40m, alertname: BazaarArchiveUnusable, exp_alerts: [] }
      - eval_time: 50m
        alertname: BazaarArchiveUnusable
        exp_alerts:
          - exp_labels: { process: order-1 }
            exp_annotations: { summary: "The archive of order-1 gets no full copy, or cannot be cleaned up." }
      - eval_time: 55m
        alertname: BazaarArchiveGap
        exp_alerts:
          - exp_annotations: { summary: "Some past moments cannot be restored from the archive." }

  - name: entries that the archive cannot restore fill the log, and the leader changes
    interval: 1m
    input_series:
      - { series: 'bazaar_archive_backlog_ratio{process="order-1"}', values: 0+0.1x6 0x10 }
      - { series: 'bazaar_archive_backlog_ratio{process="order-11"}', values: 0x6 0.75x3 0x6 }
    alert_rule_test:
      - { eval_time: 4m, alertname: BazaarArchiveBacklog, exp_alerts: [] }
      - eval_time: 7m
        alertname: BazaarArchiveBacklog
        exp_alerts:
          - exp_annotations:
              { summary: "Entries that the archive cannot restore take 75% of what the log keeps." }
      - { eval_time: 12m, alertname: BazaarArchiveBacklog, exp_alerts: [] }

  - name: a warning about the archive, until it is acknowledged
    interval: 1m
    input_series:
      - { series: 'bazaar_archive_warnings{process="order-1"}', values: 0x5 1x10 0x5 }
    alert_rule_test:
      - eval_time: 10m
        alertname: BazaarArchiveWarning
        exp_alerts:
          - exp_annotations: { summary: "A warning about the archive awaits an operator." }
      - { eval_time: 20m, alertname: BazaarArchiveWarning, exp_alerts: [] }

  - name: a certificate that is not renewed
    interval: 1m
    input_series:
      - { series: 'bazaar_certificate_left_seconds{process="frontend-1"}', values: 605000-60x10 }
    alert_rule_test:
      - { eval_time: 2m, alertname: BazaarCertificateExpires, exp_alerts: [] }
      - eval_time: 8m
        alertname: BazaarCertificateExpires
        exp_alerts:
          - exp_annotations:
              { summary: "The TLS certificate in use ends within a week, and its renewal is overdue." }

  - name: a certificate for six days is overdue only in the last tenth of them
    interval: 1m
    input_series:
      - { series: 'bazaar_certificate_left_seconds{process="frontend-1"}', values: 52000-60x10 }
      - { series: 'bazaar_certificate_lifetime_seconds{process="frontend-1"}', values: 518400x10 }
    alert_rule_test:
      - { eval_time: 2m, alertname: BazaarCertificateExpires, exp_alerts: [] }
      - eval_time: 8m
        alertname: BazaarCertificateExpires
        exp_alerts:
          - exp_annotations:
              { summary: "The TLS certificate in use ends within a week, and its renewal is overdue." }

  - name: a few expired tokens in a busy sale
    interval: 1m
    input_series:
      - {
          series: 'bazaar_access_refusals_total{process="frontend-1",reason="wrong-credentials"}',
          values: 0+20x15,
        }
      - {
          series: 'bazaar_access_refusals_total{process="frontend-1",reason="too-many-requests"}',
          values: 0+900x15,
        }
    alert_rule_test:
      - { eval_time: 12m, alertname: BazaarWrongCredentials, exp_alerts: [] }

  - name: slow holds and confirmations among many fast orders, beside batches and imports that may be slow
    interval: 15s
    input_series:
      - {
          series: 'bazaar_http_request_duration_seconds_bucket{route="POST /orders",le="1"}',
          values: 0+9000x40,
        }
      - {
          series: 'bazaar_http_request_duration_seconds_bucket{route="POST /orders",le="11"}',
          values: 0+9000x40,
        }
      - {
          series: 'bazaar_http_request_duration_seconds_bucket{route="POST /orders",le="+Inf"}',
          values: 0+9000x40,
        }
      - { series: 'bazaar_http_request_duration_seconds_bucket{route="POST /holds",le="1"}', values: 0+0x40 }
      - { series: 'bazaar_http_request_duration_seconds_bucket{route="POST /holds",le="11"}', values: 0+5x40 }
      - {
          series: 'bazaar_http_request_duration_seconds_bucket{route="POST /holds",le="+Inf"}',
          values: 0+5x40,
        }
      - {
          series: 'bazaar_http_request_duration_seconds_bucket{route="POST /holds/:id/confirm",le="1"}',
          values: 0+0x40,
        }
      - {
          series: 'bazaar_http_request_duration_seconds_bucket{route="POST /holds/:id/confirm",le="11"}',
          values: 0+5x40,
        }
      - {
          series: 'bazaar_http_request_duration_seconds_bucket{route="POST /holds/:id/confirm",le="+Inf"}',
          values: 0+5x40,
        }
      - {
          series: 'bazaar_http_request_duration_seconds_bucket{route="POST /orders/batch",le="1"}',
          values: 0+0x40,
        }
      - {
          series: 'bazaar_http_request_duration_seconds_bucket{route="POST /orders/batch",le="11"}',
          values: 0+5x40,
        }
      - {
          series: 'bazaar_http_request_duration_seconds_bucket{route="POST /orders/batch",le="+Inf"}',
          values: 0+5x40,
        }
      - {
          series: 'bazaar_http_request_duration_seconds_bucket{route="POST /to-ship/import",le="1"}',
          values: 0+0x40,
        }
      - {
          series: 'bazaar_http_request_duration_seconds_bucket{route="POST /to-ship/import",le="11"}',
          values: 0+5x40,
        }
      - {
          series: 'bazaar_http_request_duration_seconds_bucket{route="POST /to-ship/import",le="+Inf"}',
          values: 0+5x40,
        }
    alert_rule_test:
      - eval_time: 7m
        alertname: BazaarOrdersSlow
        exp_alerts:
          - exp_labels: { route: POST /holds }
            exp_annotations: { summary: One request in a hundred to POST /holds takes 10.9s. }
          - exp_labels: { route: "POST /holds/:id/confirm" }
            exp_annotations: { summary: "One request in a hundred to POST /holds/:id/confirm takes 10.9s." }
