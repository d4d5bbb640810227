# Run: promtool test rules prometheus-alerts-test.yml
rule_files: [ prometheus-alerts.yml ]
evaluation_interval: 10s
tests:
  - interval: 10s
    input_series:
      - series: 'systole_health{job="systole",instance="n1:7630"}'
        values: 0x5 3x40
      - series: 'systole_health{job="systole",instance="n2:7630"}'
        values: 0x45
    alert_rule_test:
      - eval_time: 60s
        alertname: SystoleOutOfService
      - eval_time: 2m
        alertname: SystoleOutOfService
        exp_alerts:
          - exp_labels: { severity: critical, job: systole }
            exp_annotations:
              summary: A service of the cluster does not run
              description: "On any node, run 'systole status': it says what to do."
  - interval: 10s
    input_series:
      - series: 'systole_health{job="systole",instance="n1:7630"}'
        values: 2x60
    alert_rule_test:
      - eval_time: 4m
        alertname: SystoleRedundancyLost
      - eval_time: 6m
        alertname: SystoleRedundancyLost
        exp_alerts:
          - exp_labels: { severity: warning, job: systole }
            exp_annotations:
              summary: The next failure would stop a service
              description: "On any node, run 'systole status': it says what to do."
  - interval: 10s
    input_series:
      - series: 'up{job="systole",instance="n1:7630"}'
        values: 1x5 0x40
    alert_rule_test:
      - eval_time: 3m
        alertname: SystoleNoReport
        exp_alerts:
          - exp_labels: { severity: critical, job: systole }
            exp_annotations:
              summary: No node of the cluster answers
              description: All nodes may be off, or cut off from this Prometheus server.
  - interval: 1m
    input_series:
      - series: 'systole_backup_restorable_to_timestamp_seconds{job="systole",resource="db"}'
        values: 0x19 1200x20
    alert_rule_test:
      - eval_time: 19m
        alertname: SystoleBackupsBehind
      - eval_time: 36m
        alertname: SystoleBackupsBehind
        exp_alerts:
          - exp_labels: { severity: warning, job: systole, resource: db }
            exp_annotations:
              summary: The latest writes in db are in no backup
              description: "On any node, run 'systole status': it says what to do."
