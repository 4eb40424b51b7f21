# Unit tests of the alerts that take hours. They are evaluated rarely, to save time. tests/e2e/monitoring.py runs them.
rule_files: [../../deploy/monitoring/rules.yml]
evaluation_interval: 4m
tests:
  - name: costs above fees fire after 6 hours, even across a change of the leading controller
    interval: 5m
    input_series:
      - {series: 'zef_cost_dollars_per_hour{validator="a",class="core_hour",name="c0"}', values: '0.5x40 stale'}
      - {series: 'zef_cost_dollars_per_hour{validator="a",class="million_puts",name="c0"}', values: '0.25x40 stale'}
      - {series: 'zef_cost_fees_dollars_per_hour{validator="a",name="c0"}', values: '0.6x40 stale'}
      - {series: 'zef_cost_dollars_per_hour{validator="a",class="core_hour",name="c1"}', values: '_x42 0.5x40'}
      - {series: 'zef_cost_dollars_per_hour{validator="a",class="million_puts",name="c1"}', values: '_x42 0.25x40'}
      - {series: 'zef_cost_fees_dollars_per_hour{validator="a",name="c1"}', values: '_x42 0.6x40'}
      # Validator b covers its costs. Validator c has no --unit-price.
      - {series: 'zef_cost_dollars_per_hour{validator="b",class="core_hour",name="c0"}', values: '0.5x90'}
      - {series: 'zef_cost_fees_dollars_per_hour{validator="b",name="c0"}', values: '0.6x90'}
      - {series: 'zef_cost_dollars_per_hour{validator="c",class="core_hour",name="c0"}', values: '0.5x90'}
    alert_rule_test:
      - {eval_time: 5h, alertname: ZefCostsExceedFees}
      - eval_time: 6h5m
        alertname: ZefCostsExceedFees
        exp_alerts:
          - exp_labels: {severity: ticket, validator: a}
            exp_annotations:
              summary: 'Costs of a have exceeded its fees for 6 hours and are now $0.75 per hour'
              runbook: docs/incidents/alerts.md#costs-exceed-fees

  - name: equivocation pages for a day, again for new evidence, and not for a moved shard or a restart
    interval: 4m
    input_series:
      - {series: 'zef_worker_conflicts{validator="a"}', values: '0x1 2x374 4 2x2 0x1 2x20 3x15'}
    alert_rule_test:
      - eval_time: 8m
        alertname: ZefDoubleSigning
        exp_alerts:
          - exp_labels: {severity: page, validator: a}
            exp_annotations:
              summary: 'a has evidence of equivocation: conflicting requests were certified'
              runbook: docs/incidents/alerts.md#double-signing
      - eval_time: 23h
        alertname: ZefDoubleSigning
        exp_alerts:
          - exp_labels: {severity: page, validator: a}
            exp_annotations:
              summary: 'a has evidence of equivocation: conflicting requests were certified'
              runbook: docs/incidents/alerts.md#double-signing
      - {eval_time: 25h, alertname: ZefDoubleSigning}
      - {eval_time: 26h, alertname: ZefDoubleSigning}
      - eval_time: 27h30m
        alertname: ZefDoubleSigning
        exp_alerts:
          - exp_labels: {severity: page, validator: a}
            exp_annotations:
              summary: 'a has evidence of equivocation: conflicting requests were certified'
              runbook: docs/incidents/alerts.md#double-signing

  - name: an auditor that has exited is still missed after a day
    interval: 5m
    input_series:
      - {series: 'zef_audit_last_pass_timestamp_seconds{instance="exited"}', values: '1 301 stale'}
    alert_rule_test:
      - eval_time: 25h
        alertname: ZefAuditStopped
        exp_alerts:
          - exp_labels: {severity: page, instance: exited}
            exp_annotations:
              summary: 'The auditor at exited has stopped, perhaps at a fault, or its first pass is slow'
              runbook: docs/incidents/alerts.md#audit-stopped
