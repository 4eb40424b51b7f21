# Unit tests of the alerts that must fire, or stay quiet, when series vanish. tests/e2e/monitoring.py runs them.
rule_files: [../../deploy/monitoring/rules.yml]
evaluation_interval: 1m
tests:
  - name: one of several validators vanishes with its targets, and stays missed
    interval: 1m
    input_series:
      - {series: 'zef_serving{validator="a",role="worker"}', values: '1x130'}
      - {series: 'zef_serving{validator="a",role="balancer"}', values: '1x130'}
      - {series: 'zef_controller_leads{validator="a"}', values: '1x130'}
      - {series: 'zef_worker_shards{validator="a",role="worker"}', values: '1024x130'}
      - {series: 'zef_serving{validator="b",role="worker"}', values: '1x2 stale'}
      - {series: 'zef_serving{validator="b",role="balancer"}', values: '1x2 stale'}
      - {series: 'zef_controller_leads{validator="b"}', values: '1x2 stale'}
      - {series: 'zef_worker_shards{validator="b",role="worker"}', values: '1024x2 stale'}
    alert_rule_test:
      - {eval_time: 2m, alertname: ZefValidatorDown}
      - eval_time: 5m
        alertname: ZefValidatorDown
        exp_alerts:
          - exp_labels: {severity: page, validator: b}
            exp_annotations:
              summary: 'b is down: it has no serving worker or balancer, or its public address gives no vote'
              runbook: docs/incidents/alerts.md#validator-down
      - eval_time: 2h
        alertname: ZefValidatorDown
        exp_alerts:
          - exp_labels: {severity: page, validator: b}
            exp_annotations:
              summary: 'b is down: it has no serving worker or balancer, or its public address gives no vote'
              runbook: docs/incidents/alerts.md#validator-down
      - eval_time: 2h
        alertname: ZefNoController
        exp_alerts:
          - exp_labels: {severity: page, validator: b}
            exp_annotations:
              summary: 'b has no leading controller, so failover, autoscaling and healing have stopped'
              runbook: docs/incidents/alerts.md#no-controller
      - eval_time: 2h
        alertname: ZefShardsUnserved
        exp_alerts:
          - exp_labels: {severity: page, validator: b}
            exp_annotations:
              summary: '1024 shards of b have no live worker'
              runbook: docs/incidents/alerts.md#shards-unserved
      - {eval_time: 2h, alertname: ZefNotMonitored}

  - name: only one role vanishes, or a validator never comes up
    interval: 1m
    input_series:
      - {series: 'zef_serving{validator="a",role="worker"}', values: '1x10'}
      - {series: 'zef_serving{validator="a",role="balancer"}', values: '1x2 stale'}
      - {series: 'zef_controller_leads{validator="a"}', values: '1x10'}
      - {series: 'zef_worker_shards{validator="a",role="worker"}', values: '1024x10'}
      - {series: 'zef_serving{validator="b",role="worker"}', values: '1x10'}
      - {series: 'zef_serving{validator="b",role="balancer"}', values: '1x10'}
      - {series: 'zef_controller_leads{validator="b"}', values: '1x2 stale'}
      - {series: 'zef_worker_shards{validator="b",role="worker"}', values: '512x10'}
      - {series: 'up{job="zef",validator="c",instance="w0"}', values: '0x10'}
    alert_rule_test:
      - eval_time: 6m
        alertname: ZefValidatorDown
        exp_alerts:
          - exp_labels: {severity: page, validator: a}
            exp_annotations:
              summary: 'a is down: it has no serving worker or balancer, or its public address gives no vote'
              runbook: docs/incidents/alerts.md#validator-down
          - exp_labels: {severity: page, validator: c}
            exp_annotations:
              summary: 'c is down: it has no serving worker or balancer, or its public address gives no vote'
              runbook: docs/incidents/alerts.md#validator-down
      - eval_time: 6m
        alertname: ZefNoController
        exp_alerts:
          - exp_labels: {severity: page, validator: b}
            exp_annotations:
              summary: 'b has no leading controller, so failover, autoscaling and healing have stopped'
              runbook: docs/incidents/alerts.md#no-controller
      - eval_time: 6m
        alertname: ZefShardsUnserved
        exp_alerts:
          - exp_labels: {severity: page, validator: b}
            exp_annotations:
              summary: '512 shards of b have no live worker'
              runbook: docs/incidents/alerts.md#shards-unserved

  - name: nothing is scraped at all
    interval: 1m
    input_series:
      - {series: 'up{job="other"}', values: '1x10'}
    alert_rule_test:
      - {eval_time: 4m, alertname: ZefNotMonitored}
      - eval_time: 6m
        alertname: ZefNotMonitored
        exp_alerts:
          - exp_labels: {severity: page}
            exp_annotations:
              summary: 'Prometheus has no metrics of any validator, so no other alert can fire'
              runbook: docs/incidents/alerts.md#not-monitored

  - name: a single process needs no controller, and may vanish only if it scales to zero
    interval: 1m
    input_series:
      - {series: 'zef_serving{validator="rests",role="validator"}', values: '1x10'}
      - {series: 'zef_serving{validator="hosted",role="validator",scales_to_zero="true"}', values: '1x2 stale'}
      - {series: 'up{job="zef",validator="hosted",scales_to_zero="true"}', values: '1x2 0x8'}
      - {series: 'zef_serving{validator="killed",role="validator"}', values: '1x2 stale'}
      - {series: 'zef_serving{validator="migrated",role="validator"}', values: '_x3 1x8'}
      - {series: 'zef_serving{validator="migrated",role="worker"}', values: '1x2 stale'}
      - {series: 'zef_serving{validator="migrated",role="balancer"}', values: '1x2 stale'}
      - {series: 'zef_controller_leads{validator="migrated"}', values: '1x2 stale'}
      - {series: 'zef_worker_shards{validator="migrated",role="worker"}', values: '1024x2 stale'}
    alert_rule_test:
      - eval_time: 9m
        alertname: ZefValidatorDown
        exp_alerts:
          - exp_labels: {severity: page, validator: killed}
            exp_annotations:
              summary: 'killed is down: it has no serving worker or balancer, or its public address gives no vote'
              runbook: docs/incidents/alerts.md#validator-down
      - {eval_time: 9m, alertname: ZefNoController}
      - {eval_time: 9m, alertname: ZefShardsUnserved}
      - {eval_time: 9m, alertname: ZefProcessDown}

  - name: lost votes outlast the workers, and end with a new key
    interval: 1m
    input_series:
      - {series: 'zef_worker_lost_votes{validator="a"}', values: '1x2 stale _x20 0x10'}
    alert_rule_test:
      - eval_time: 15m
        alertname: ZefLostVotes
        exp_alerts:
          - exp_labels: {severity: page, validator: a}
            exp_annotations:
              summary: 'a has stopped voting because its object store lost votes'
              runbook: docs/incidents/alerts.md#lost-votes
      - {eval_time: 30m, alertname: ZefLostVotes}
