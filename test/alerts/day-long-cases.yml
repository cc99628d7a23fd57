# Like cases.yml, with a longer interval. A day of evaluations every 15 s would be slow.
rule_files: [../../docs/alerts.yml]
evaluation_interval: 5m
tests:
  - name: one replica is damaged, one has never scrubbed, and one scrubs on time
    interval: 5m
    input_series:
      - { series: 'bazaar_store_damaged{process="order-1"}', values: 1x300 }
      - { series: 'bazaar_store_damaged{process="order-3"}', values: 0x300 }
      - { series: 'bazaar_replicas_differ{process="order-1"}', values: 1x300 }
      - { series: 'bazaar_store_scrub_finished_timestamp_seconds{process="order-2"}', values: 0x300 }
      - {
          series: 'bazaar_store_scrub_finished_timestamp_seconds{process="order-3"}',
          values: 60x145 43500x154,
        }
    promql_expr_test:
      - expr: count by (alertname, process) (ALERTS{alertstate="firing"})
        eval_time: 24h20m
        exp_samples:
          - { labels: '{alertname="BazaarDatabaseDamaged",process="order-1"}', value: 1 }
          - { labels: '{alertname="BazaarReplicasDiffer"}', value: 1 }
          - { labels: '{alertname="BazaarScrubOverdue",process="order-2"}', value: 1 }
