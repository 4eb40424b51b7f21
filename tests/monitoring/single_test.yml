# What a process reports about its seat, its store and the committee.
rule_files: [../../deploy/monitoring/rules.yml]
evaluation_interval: 15s
tests:
  - interval: 15s
    input_series:
      - {series: 'zef_serving{validator="blind",role="validator"}', values: '1x40'}
      - {series: 'zef_network_watched{validator="blind",role="validator"}', values: '0x40'}
      - {series: 'zef_serving{validator="idle",role="validator"}', values: '1x40'}
      - {series: 'zef_network_watched{validator="idle",role="validator"}', values: '1x40'}
      - {series: 'zef_fault{validator="idle",role="validator",name="w0",cause="retired"}', values: '1x40'}
      - {series: 'zef_fault{validator="outgoing",role="validator",name="w0",cause="retired"}', values: '1x40'}
      - {series: 'zef_outgoing{validator="outgoing",role="validator"}', values: '1x40'}
      - {series: 'zef_healer_sweep_stalled{validator="idle",role="validator"}', values: '0x40'}
      - {series: 'zef_healer_sweep_stalled{validator="blind",role="validator"}', values: '1x40'}
      - {series: 'zef_network_own_vote{validator="walled",role="validator"}', values: '0x40'}
      - {series: 'zef_ready{validator="walled",role="validator"}', values: '1x40'}
      - {series: 'zef_network_own_vote{validator="faulty",role="validator"}', values: '0x40'}
      - {series: 'zef_ready{validator="faulty",role="validator"}', values: '0x40'}
      - {series: 'zef_ready{validator="archived",role="worker",name="w0"}', values: '1x40'}
      - {series: 'zef_fault{validator="archived",role="worker",name="w0",cause="object_refused"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 6m
        alertname: ZefPeersUnmonitored
        exp_alerts:
          - exp_labels: {severity: ticket, validator: blind}
            exp_annotations:
              summary: 'No process of blind probes the committee, so the loss of a quorum would go unnoticed'
              runbook: docs/incidents/alerts.md#peers-unmonitored
      - eval_time: 2m
        alertname: ZefKeyRetired
        exp_alerts:
          - exp_labels: {severity: page, validator: idle}
            exp_annotations:
              summary: 'idle runs a key that has lost its seat, and gives clients no vote'
              runbook: docs/incidents/alerts.md#key-retired
      - eval_time: 2m
        alertname: ZefSweepStalled
        exp_alerts:
          - exp_labels: {severity: page, validator: blind}
            exp_annotations:
              summary: 'The sweep of blind makes no progress, so some accounts may be unable to pay'
              runbook: docs/incidents/alerts.md#sweep-stalled
      - eval_time: 1m
        alertname: ZefValidatorDown
        exp_alerts:
          - exp_labels: {severity: page, validator: walled}
            exp_annotations:
              summary: 'walled is down: it has no serving worker or balancer, or its public address gives no vote'
              runbook: docs/incidents/alerts.md#validator-down
      - eval_time: 1m
        alertname: ZefStoreTrouble
        exp_alerts:
          - exp_labels: {severity: page, validator: archived, role: worker, name: w0}
            exp_annotations:
              summary: 'w0 of archived cannot read from or write to its object store'
              runbook: docs/incidents/alerts.md#store-trouble
