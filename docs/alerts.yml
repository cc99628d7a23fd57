# Alerts for Prometheus; docs/operate/monitoring.md#alerts says what to do about each.
groups:
  - name: bazaar
    rules:
      - alert: BazaarUnreachable
        expr: up{job="bazaar"} == 0
        for: 1m
        annotations:
          summary: No front-end answers, or the supervisor does not answer them.
      - alert: BazaarNoLeader
        expr: max(bazaar_leader_known) == 0
        for: 15s
        annotations:
          summary: No order replica leads, so orders are refused.
      - alert: BazaarHostDown
        expr: min by (host) (bazaar_host_up) == 0
        for: 1m
        annotations:
          summary: "The host {{ $labels.host }} does not answer at least one of the others."
      - alert: BazaarEngineFails
        expr: max(bazaar_engine_failing) == 1
        for: 1m
        annotations:
          summary: The engine that keeps the log refuses requests, or does not answer.
      - alert: BazaarEngineDegraded
        # The second condition finds an engine that needs all its servers, as after a lost one was removed from its list.
        expr: >-
          count by (engine) (bazaar_engine_servers{state="down"} > 0
          or sum without (state) (bazaar_engine_servers) <= bazaar_engine_servers_needed > 1)
        for: 5m
        annotations:
          summary: "{{ $labels.engine }} lacks a server, so the next failure may stop orders."
      - alert: BazaarClocksDiffer
        expr: max by (host) (abs(bazaar_host_clock_offset_seconds)) > 5
        for: 30s
        annotations:
          summary: "The clock of {{ $labels.host }} differs from another host's by {{ $value | humanizeDuration }}."
      - alert: BazaarProcessDown
        expr: bazaar_process_up == 0
        for: 1m
        annotations:
          summary: "{{ $labels.process }} is down or paused, or failed to start."
      - alert: BazaarProcessRestarts
        expr: increase(bazaar_process_restarts_total[15m]) > 3
        annotations:
          summary: "{{ $labels.process }} exits and is restarted again and again."
      - alert: BazaarReplicaRecovering
        expr: bazaar_replica_state{state="recovering"} == 1
        for: 5m
        annotations:
          summary: "{{ $labels.process }} has not recovered: the group may not survive another failure."
      - alert: BazaarReplicaInDoubt
        expr: bazaar_replica_in_doubt == 1
        for: 1m
        annotations:
          summary: "{{ $labels.process }} cut a torn end off its log, and has not caught up yet."
      - alert: BazaarReplicaBehind
        expr: scalar(max(bazaar_log_commit_index)) - bazaar_log_applied_index > 10000
        for: 1m
        annotations:
          summary: "{{ $labels.process }} is {{ $value }} entries behind."
      - alert: BazaarReplicasDiffer
        expr: max(bazaar_replicas_differ) == 1
        for: 5m
        annotations:
          summary: The replicas' states have differed, and do not agree again yet.
      - alert: BazaarDatabaseDamaged
        expr: bazaar_store_damaged == 1
        for: 5m
        annotations:
          summary: "The database of {{ $labels.process }} is damaged, and has not been rebuilt yet."
      - alert: BazaarScrubOverdue
        # A scrub is due after 12 hours, so this fires after a day, or 12 hours after a start without any scrub.
        expr: time() - bazaar_store_scrub_finished_timestamp_seconds > 12 * 3600
        for: 12h
        annotations:
          summary: "{{ $labels.process }} finishes no scrub, so damage to its database may go unnoticed."
      - alert: BazaarDiskFillsUp
        expr: min by (host) (predict_linear(bazaar_disk_free_bytes[6h], 4 * 24 * 3600)) < 0
        for: 1h
        annotations:
          summary: "At the rate of the last hours, the disk{{ with $labels.host }} of {{ . }}{{ end }} is full within four days."
      - alert: BazaarDiskLow
        expr: min by (host) (bazaar_disk_free_bytes) < 1024 * 1024 * 1024
        for: 1m
        annotations:
          summary: "The disk{{ with $labels.host }} of {{ . }}{{ end }} has only {{ $value | humanize1024 }}B left."
      - alert: BazaarInodesLow
        expr: min by (host) (bazaar_disk_free_inodes) < 1000
        for: 1m
        annotations:
          summary: "The disk{{ with $labels.host }} of {{ . }}{{ end }} has room for only {{ $value }} more files."
      - alert: BazaarDiskFull
        expr: bazaar_disk_full == 1
        annotations:
          summary: "The disk of {{ $labels.process }} is full."
      - alert: BazaarDiskHangs
        expr: bazaar_log_write_pending_seconds > 1
        annotations:
          summary: "The disk of {{ $labels.process }} has completed no write for {{ $value | humanizeDuration }}."
      - alert: BazaarDiskSlow
        expr: histogram_quantile(0.99, rate(bazaar_log_write_duration_seconds_bucket[5m])) > 0.1
        for: 5m
        annotations:
          summary: "One write in a hundred of {{ $labels.process }} takes {{ $value | humanizeDuration }}."
      - alert: BazaarArchiveBehind
        expr: bazaar_archive_lag_seconds > 60
        for: 1m
        annotations:
          summary: "{{ $labels.process }} has not written the archive for {{ $value | humanizeDuration }}."
      - alert: BazaarArchiveBacklog
        expr: max(bazaar_archive_backlog_ratio) >= 0.5
        for: 1m
        annotations:
          summary: "Entries that the archive cannot restore take {{ $value | humanizePercentage }} of what the log keeps."
      - alert: BazaarArchiveUnusable
        expr: bazaar_archive_restorable == 0 or bazaar_archive_failing == 1 or time() - bazaar_archive_full_copy_timestamp_seconds > 2 * 24 * 3600
        for: 30m
        annotations:
          summary: "The archive of {{ $labels.process }} gets no full copy, or cannot be cleaned up."
      - alert: BazaarArchiveWarning
        expr: max(bazaar_archive_warnings) > 0
        annotations:
          summary: A warning about the archive awaits an operator.
      - alert: BazaarArchiveGap
        expr: max(bazaar_archive_gaps) > 0
        annotations:
          summary: Some past moments cannot be restored from the archive.
      - alert: BazaarOrdersFail
        expr: sum(rate(bazaar_errors_total{reason=~"unavailable|outcome-unknown|internal"}[5m])) > 0.1
        for: 1m
        annotations:
          summary: Clients receive errors, because orders were refused or their outcome is unknown.
      - alert: BazaarOrdersSlow
        # Each write of a checkout is judged apart, so that many fast orders cannot hide slow confirmations. Batches may take seconds.
        expr: >-
          histogram_quantile(0.99, sum by (le, route) (rate(bazaar_http_request_duration_seconds_bucket{
          route=~"(POST|PATCH|DELETE) /(orders|holds|to-ship/:number|waiting-list|sales/:name/(queue|admissions)).*",
          route!="POST /orders/batch"}[5m]))) > 1
        for: 5m
        annotations:
          summary: "One request in a hundred to {{ $labels.route }} takes {{ $value | humanizeDuration }}."
      - alert: BazaarCustomerCountsFull
        expr: max(bazaar_purchase_counts) > 950000
        for: 1m
        annotations:
          summary: "The market counts {{ $value | humanize }} customers of limited items, and refuses new ones at 1M."
      - alert: BazaarWaitingListsFull
        expr: max(bazaar_waiting_list_entries) > 95000
        for: 1m
        annotations:
          summary: "The waiting lists have {{ $value | humanize }} entries, and refuse new ones at 100k."
      - alert: BazaarWebhookFailed
        expr: max(bazaar_webhooks_failed) > 0
        annotations:
          summary: "Deliveries to {{ $value }} webhooks have ended, and wait to be resumed."
      - alert: BazaarWebhookBehind
        expr: bazaar_webhook_lag_seconds > 600
        for: 5m
        annotations:
          summary: "Webhook {{ $labels.webhook }} lacks changes that are {{ $value | humanizeDuration }} old."
      - alert: BazaarCertificateExpires
        expr: >-
          min(bazaar_certificate_left_seconds < 7 * 24 * 3600
          unless bazaar_certificate_left_seconds >= bazaar_certificate_lifetime_seconds / 10)
        annotations:
          summary: "The TLS certificate in use ends within a week, and its renewal is overdue."
      - alert: BazaarWrongCredentials
        expr: sum(rate(bazaar_access_refusals_total{reason="wrong-credentials"}[5m])) > 1
        for: 5m
        annotations:
          summary: "{{ $value | humanize }} requests a second have a wrong key or token."
      - alert: BazaarLeasesLost
        expr: increase(bazaar_lease_lapses_total[10m]) > 10
        annotations:
          summary: "{{ $labels.process }} repeatedly loses its lease, and its cache with it."
      - alert: BazaarConnectionsFull
        expr: increase(bazaar_connections_refused_total[5m]) > 0
        annotations:
          summary: "{{ $labels.process }} refuses new connections: it has reached its limit."
      - alert: BazaarBusy
        expr: rate(bazaar_event_loop_busy_seconds_total[5m]) > 0.9
        for: 5m
        annotations:
          summary: "{{ $labels.process }} is busy more than 90 % of the time."
