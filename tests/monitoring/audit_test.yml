# The alerts on `zef audit --watch`.
rule_files: [../../deploy/monitoring/rules.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'zef_audit_clean{source="recovers"}', values: '0x20 1x40'}
      - {series: 'zef_audit_clean{source="stuck"}', values: '1x5 0x55'}
      - {series: 'zef_audit_last_pass_timestamp_seconds{instance="runs"}', values: '0+60x60'}
      - {series: 'zef_audit_last_pass_timestamp_seconds{instance="first-pass"}', values: '_x20 0x40'}
      - {series: 'zef_audit_last_pass_timestamp_seconds{instance="exited"}', values: '0+60x10 stale'}
    alert_rule_test:
      - {eval_time: 20m, alertname: ZefNotMonitored}
      - {eval_time: 35m, alertname: ZefAuditUnproven}
      - {eval_time: 35m, alertname: ZefAuditStopped}
      - eval_time: 45m
        alertname: ZefAuditUnproven
        exp_alerts:
          - exp_labels: {severity: ticket, source: stuck}
            exp_annotations:
              summary: 'The auditor cannot prove a recent public head of stuck'
              runbook: docs/incidents/alerts.md#audit-unproven
      - eval_time: 45m
        alertname: ZefAuditStopped
        exp_alerts:
          - exp_labels: {severity: page, instance: exited}
            exp_annotations:
              summary: 'The auditor at exited has stopped, perhaps at a fault, or its first pass is slow'
              runbook: docs/incidents/alerts.md#audit-stopped

  - name: a restart silences no alert
    interval: 1m
    input_series:
      - {series: 'zef_audit_clean{source="stuck"}', values: '0x20 stale _ 0x15 stale _ 0x20'}
      - {series: 'zef_audit_clean{source="appears", peer=""}', values: '0x20 stale'}
      - {series: 'zef_audit_clean{source="appears", peer="alpha"}', values: '_x21 1x40'}
      - {series: 'zef_audit_last_pass_timestamp_seconds{instance="finds-fault"}', values: '0+60x10 stale 0 stale'}
      - {series: 'zef_audit_last_pass_timestamp_seconds{instance="never-passes"}', values: '0x60'}
      - {series: 'zef_audit_last_pass_timestamp_seconds{instance="recovers"}', values: '0+60x10 0x9 1260+60x40'}
    alert_rule_test:
      - {eval_time: 29m, alertname: ZefAuditStopped}
      - eval_time: 32m
        alertname: ZefAuditUnproven
        exp_alerts:
          - exp_labels: {severity: ticket, source: stuck}
            exp_annotations:
              summary: 'The auditor cannot prove a recent public head of stuck'
              runbook: docs/incidents/alerts.md#audit-unproven
      - eval_time: 45m
        alertname: ZefAuditStopped
        exp_alerts:
          - exp_labels: {severity: page, instance: finds-fault}
            exp_annotations:
              summary: 'The auditor at finds-fault has stopped, perhaps at a fault, or its first pass is slow'
              runbook: docs/incidents/alerts.md#audit-stopped
          - exp_labels: {severity: page, instance: never-passes}
            exp_annotations:
              summary: 'The auditor at never-passes has stopped, perhaps at a fault, or its first pass is slow'
              runbook: docs/incidents/alerts.md#audit-stopped
