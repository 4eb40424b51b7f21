# Unit tests of the alerting rules, for `promtool test rules`. tests/e2e/monitoring.py runs them.
rule_files: [../../deploy/monitoring/rules.yml]
evaluation_interval: 15s
tests:
  - name: a healthy validator fires no alert
    interval: 15s
    input_series:
      - {series: 'up{job="zef",validator="a",instance="w0"}', values: '1x40'}
      - {series: 'zef_serving{validator="a",role="worker",instance="w0"}', values: '1x40'}
      - {series: 'zef_serving{validator="a",role="balancer",instance="b"}', values: '1x40'}
      - {series: 'zef_fault{validator="a",name="w0",cause="signer"}', values: '0 1 0x38'}
      - {series: 'zef_controller_lease_takeovers{validator="a",instance="c"}', values: '2x40'}
      - {series: 'zef_balancer_given_up_total{validator="a",instance="b"}', values: '0+10x40'}
      - {series: 'zef_worker_conflicts{validator="a",name="w0",instance="w0"}', values: '0x40'}
      - {series: 'zef_worker_lost_votes{validator="a",name="w0",instance="w0"}', values: '0x40'}
      - {series: 'zef_store_trouble{validator="a",role="worker",name="w0",instance="w0"}', values: '0x40'}
      - {series: 'zef_network_quorum{validator="a",instance="c"}', values: '1x40'}
      - {series: 'zef_network_peer_behind{peer="b",instance="c"}', values: '0 40 80 20x37'}
      - {series: 'zef_network_peer_answers{peer="b",instance="c"}', values: '1x40'}
      - {series: 'zef_controller_leads{validator="a",instance="c"}', values: '1x40'}
      - {series: 'zef_controller_shards_unserved{validator="a",instance="c"}', values: '0 512 0x38'}
      - {series: 'zef_worker_replayed_at_start{validator="a",name="w0",instance="w0"}', values: '0x40'}
      - {series: 'process_start_time_seconds{validator="a",name="w0",instance="w0"}', values: '0x40'}
      - {series: 'zef_certificate_end_seconds{validator="a",name="w0",instance="w0"}', values: '100000000x40'}
      - {series: 'zef_store_credentials_end_seconds{validator="a",name="w0",instance="w0"}', values: '900x20 4500x20'}
      - {series: 'zef_checkpoint_age_seconds{validator="a",name="w0",instance="w0"}', values: '30x40'}
      - {series: 'zef_balancer_queries_total{validator="a",instance="b"}', values: '0+1000x40'}
      - {series: 'zef_balancer_refused_total{validator="a",instance="b"}', values: '0+10x40'}
    alert_rule_test:
      - {eval_time: 9m, alertname: ZefDoubleSigning}
      - {eval_time: 9m, alertname: ZefLostVotes}
      - {eval_time: 9m, alertname: ZefValidatorDown}
      - {eval_time: 9m, alertname: ZefCannotSign}
      - {eval_time: 9m, alertname: ZefWakeFails}
      - {eval_time: 9m, alertname: ZefQueriesFail}
      - {eval_time: 9m, alertname: ZefLeaseFlapping}
      - {eval_time: 9m, alertname: ZefNotMonitored}
      - {eval_time: 9m, alertname: ZefPeersUnmonitored}
      - {eval_time: 9m, alertname: ZefNoQuorum}
      - {eval_time: 30s, alertname: ZefCannotSign}
      - {eval_time: 9m, alertname: ZefStoreTrouble}
      - {eval_time: 9m, alertname: ZefShardsUnserved}
      - {eval_time: 45s, alertname: ZefShardsUnserved}
      - {eval_time: 9m, alertname: ZefNoController}
      - {eval_time: 9m, alertname: ZefProcessDown}
      - {eval_time: 9m, alertname: ZefWorkerCrashed}
      - {eval_time: 9m, alertname: ZefValidatorLags}
      - {eval_time: 9m, alertname: ZefValidatorSilent}
      - {eval_time: 9m, alertname: ZefSlowAnswers}
      - {eval_time: 9m, alertname: ZefOverloaded}
      - {eval_time: 9m, alertname: ZefCheckpointsStale}
      - {eval_time: 9m, alertname: ZefCertificateExpires}
      - {eval_time: 9m, alertname: ZefStoreCredentialsExpire}

  - name: a healer that is overdue is reported at once
    interval: 15s
    input_series:
      - {series: 'zef_healer_overdue{validator="a"}', values: '0x4 1x4'}
    alert_rule_test:
      - {eval_time: 1m, alertname: ZefValidatorLags}
      - eval_time: 2m
        alertname: ZefValidatorLags
        exp_alerts:
          - exp_labels: {severity: ticket, validator: a}
            exp_annotations:
              summary: 'a has not caught up two minutes after a quorum responded'
              runbook: docs/incidents/alerts.md#validator-lags

  - name: a worker that loses its store pages only once no other worker is ready
    interval: 15s
    input_series:
      - {series: 'zef_store_trouble{validator="a",role="worker",name="w0"}', values: '1x20'}
      - {series: 'zef_ready{validator="a",role="worker",name="w1"}', values: '1x8 0x12'}
    alert_rule_test:
      - eval_time: 1m
        alertname: ZefStoreTrouble
        exp_alerts:
          - exp_labels: {severity: ticket, validator: a, role: worker, name: w0}
            exp_annotations:
              summary: 'w0 of a cannot use its object store, but a worker can'
              runbook: docs/incidents/alerts.md#store-trouble
      - eval_time: 3m
        alertname: ZefStoreTrouble
        exp_alerts:
          - exp_labels: {severity: page, validator: a, role: worker, name: w0}
            exp_annotations:
              summary: 'w0 of a cannot read from or write to its object store'
              runbook: docs/incidents/alerts.md#store-trouble

  - name: failed queries do not page once queries succeed again
    interval: 15s
    input_series:
      - {series: 'zef_balancer_queries_total{validator="a"}', values: '0+100x20'}
      - {series: 'zef_balancer_given_up_total{validator="a"}', values: '0+100x7 700x12'}
    alert_rule_test:
      - {eval_time: 150s, alertname: ZefQueriesFail}
      - {eval_time: 3m, alertname: ZefQueriesFail}

  - name: each fault fires its alert
    interval: 15s
    input_series:
      - {series: 'up{job="zef",validator="a",instance="w0"}', values: '0x40'}
      - {series: 'zef_worker_conflicts{validator="a",name="w0"}', values: '2x40'}
      - {series: 'zef_store_trouble{validator="a",role="worker",name="w0"}', values: '1x40'}
      - {series: 'zef_network_quorum{validator="a"}', values: '0x40'}
      - {series: 'zef_network_peer_behind{peer="b"}', values: '500x40'}
      - {series: 'zef_controller_shards_unserved{validator="a"}', values: '256x40'}
      - {series: 'zef_worker_replayed_at_start{validator="a",name="w1",instance="w1"}', values: '12x40'}
      - {series: 'process_start_time_seconds{validator="a",name="w1",instance="w1"}', values: '0x40'}
      - {series: 'zef_certificate_end_seconds{validator="a",name="w1"}', values: '86400x40'}
      - {series: 'zef_store_credentials_end_seconds{validator="a",name="w1"}', values: '300x40'}
      - {series: 'zef_balancer_queries_total{validator="a"}', values: '0+1000x40'}
      - {series: 'zef_balancer_refused_total{validator="a"}', values: '0+100x40'}
      - {series: 'zef_balancer_answer_seconds_bucket{validator="a",le="1.048576"}', values: '0+10x40'}
      - {series: 'zef_balancer_answer_seconds_bucket{validator="a",le="2.097152"}', values: '0+1000x40'}
      - {series: 'zef_balancer_answer_seconds_bucket{validator="a",le="+Inf"}', values: '0+1000x40'}
    alert_rule_test:
      - eval_time: 0s
        alertname: ZefDoubleSigning
        exp_alerts:
          - exp_labels: {severity: page, validator: a}
            exp_annotations:
              summary: 'a has evidence of equivocation: conflicting requests were certified'
              runbook: docs/incidents/alerts.md#double-signing
      - eval_time: 30s
        alertname: ZefStoreTrouble
        exp_alerts:
          - exp_labels: {severity: page, validator: a, role: worker, name: w0}
            exp_annotations:
              summary: 'w0 of a cannot read from or write to its object store'
              runbook: docs/incidents/alerts.md#store-trouble
      - eval_time: 2m
        alertname: ZefStoreCredentialsExpire
      - eval_time: 3m
        alertname: ZefStoreCredentialsExpire
        exp_alerts:
          - exp_labels: {severity: page, validator: a, name: w1}
            exp_annotations:
              summary: 'The store credentials of w1 of a expire within 3 minutes'
              runbook: docs/incidents/alerts.md#store-credentials-expire
      - eval_time: 1m
        alertname: ZefNoQuorum
        exp_alerts:
          - exp_labels: {severity: page, validator: a}
            exp_annotations:
              summary: 'a cannot reach a quorum of validators, so payments cannot complete'
              runbook: docs/incidents/alerts.md#no-quorum
      - eval_time: 1m
        alertname: ZefShardsUnserved
        exp_alerts:
          - exp_labels: {severity: page, validator: a}
            exp_annotations:
              summary: '256 shards of a have no live worker'
              runbook: docs/incidents/alerts.md#shards-unserved
      - eval_time: 2m
        alertname: ZefProcessDown
        exp_alerts:
          - exp_labels: {severity: ticket, job: zef, validator: a, instance: w0}
            exp_annotations:
              summary: 'Prometheus cannot scrape w0 of a'
              runbook: docs/incidents/alerts.md#process-down
      - eval_time: 1m
        alertname: ZefWorkerCrashed
        exp_alerts:
          - exp_labels: {severity: ticket, validator: a, name: w1, instance: w1}
            exp_annotations:
              summary: 'Worker w1 of a restarted after a crash'
              runbook: docs/incidents/alerts.md#worker-crashed
      - {eval_time: 1m, alertname: ZefValidatorLags}
      - eval_time: 3m
        alertname: ZefValidatorLags
        exp_alerts:
          - exp_labels: {severity: ticket, peer: b}
            exp_annotations:
              summary: 'b is 500 requests behind the other validators'
              runbook: docs/incidents/alerts.md#validator-lags
      - eval_time: 9m
        alertname: ZefSlowAnswers
        exp_alerts:
          - exp_labels: {severity: ticket, validator: a}
            exp_annotations:
              summary: 'The p99 query latency of a is above 1 s'
              runbook: docs/incidents/alerts.md#slow-answers
      - eval_time: 9m
        alertname: ZefOverloaded
        exp_alerts:
          - exp_labels: {severity: ticket, validator: a}
            exp_annotations:
              summary: 'a rejects more than 5 % of client queries'
              runbook: docs/incidents/alerts.md#overloaded
      - eval_time: 1m
        alertname: ZefCertificateExpires
        exp_alerts:
          - exp_labels: {severity: ticket, validator: a, name: w1}
            exp_annotations:
              summary: 'The TLS certificate of w1 of a expires within 14 days'
              runbook: docs/incidents/alerts.md#certificate-expires

  - name: each remaining fault fires its alert
    interval: 1m
    input_series:
      - {series: 'zef_fault{validator="a",role="worker",name="w0",cause="signer"}', values: '1x40'}
      - {series: 'zef_signer_key_usable{validator="a",name="signer"}', values: '0x40'}
      - {series: 'zef_fault{validator="a",role="worker",name="w1",cause="store"}', values: '1x40'}
      - {series: 'zef_store_trouble{validator="a",role="worker",name="w1"}', values: '0x40'}
      - {series: 'zef_fault{validator="a",role="worker",name="w2",cause="publication"}', values: '1x40'}
      - {series: 'zef_ready{validator="s",role="validator"}', values: '0x40'}
      - {series: 'zef_controller_leads{validator="a"}', values: '1x40'}
      - {series: 'zef_controller_lease_takeovers{validator="a"}', values: '3x5 2x30'}
      - {series: 'zef_balancer_queries_total{validator="a"}', values: '0+100x40'}
      - {series: 'zef_balancer_given_up_total{validator="a"}', values: '0+50x40'}
      - {series: 'zef_network_peer_answers{peer="b"}', values: '1x40'}
      - {series: 'zef_network_peer_votes{peer="b"}', values: '0x40'}
      - {series: 'zef_network_peer_answers{peer="c"}', values: '0x40'}
      - {series: 'zef_fault{validator="a",role="worker",name="w3",cause="damage"}', values: '1x40'}
      - {series: 'zef_checkpoint_age_seconds{validator="a",name="w0"}', values: '1000x40'}
    alert_rule_test:
      - eval_time: 1m
        alertname: ZefCannotSign
        exp_alerts:
          - exp_labels: {severity: page, validator: a, name: w0}
            exp_annotations:
              summary: 'w0 of a cannot sign: the signer or its key is unavailable'
              runbook: docs/incidents/alerts.md#cannot-sign
          - exp_labels: {severity: page, validator: a, name: signer}
            exp_annotations:
              summary: 'signer of a cannot sign: the signer or its key is unavailable'
              runbook: docs/incidents/alerts.md#cannot-sign
      - eval_time: 1m
        alertname: ZefStoreTrouble
        exp_alerts:
          - exp_labels: {severity: page, validator: a, role: worker, name: w1}
            exp_annotations:
              summary: 'w1 of a cannot read from or write to its object store'
              runbook: docs/incidents/alerts.md#store-trouble
      - {eval_time: 20m, alertname: ZefPublicationFails}
      - eval_time: 4m
        alertname: ZefStoreDamaged
        exp_alerts:
          - exp_labels: {severity: page, validator: a}
            exp_annotations:
              summary: 'The store of a has a damaged, missing or stale object that has not been repaired'
              runbook: docs/incidents/alerts.md#store-damaged
      - eval_time: 31m
        alertname: ZefPublicationFails
        exp_alerts:
          - exp_labels: {severity: ticket, validator: a, name: w2}
            exp_annotations:
              summary: 'Worker w2 of a cannot publish for auditors'
              runbook: docs/incidents/alerts.md#publication-fails
      - eval_time: 2m
        alertname: ZefWakeFails
        exp_alerts:
          - exp_labels: {severity: page, validator: s}
            exp_annotations:
              summary: 'The single process of s is not ready to serve'
              runbook: docs/incidents/alerts.md#wake-fails
      - eval_time: 1m
        alertname: ZefLeaseFlapping
        exp_alerts:
          - exp_labels: {severity: page, validator: a}
            exp_annotations:
              summary: 'The controller lease of a is flapping, so failover and autoscaling are unreliable'
              runbook: docs/incidents/alerts.md#lease-flapping
      - {eval_time: 8m, alertname: ZefLeaseFlapping}
      - eval_time: 6m
        alertname: ZefQueriesFail
        exp_alerts:
          - exp_labels: {severity: page, validator: a}
            exp_annotations:
              summary: 'More than 25 % of the queries to a get no response from a worker'
              runbook: docs/incidents/alerts.md#queries-fail
      - eval_time: 6m
        alertname: ZefPeersUnmonitored
        exp_alerts:
          - exp_labels: {severity: ticket, validator: a}
            exp_annotations:
              summary: 'No process of a probes the committee, so the loss of a quorum would go unnoticed'
              runbook: docs/incidents/alerts.md#peers-unmonitored
      - eval_time: 2m
        alertname: ZefValidatorSilent
        exp_alerts:
          - exp_labels: {severity: ticket, peer: b}
            exp_annotations:
              summary: 'b does not respond, or does not vote'
              runbook: docs/incidents/alerts.md#validator-silent
          - exp_labels: {severity: ticket, peer: c}
            exp_annotations:
              summary: 'c does not respond, or does not vote'
              runbook: docs/incidents/alerts.md#validator-silent
      - eval_time: 1m
        alertname: ZefCheckpointsStale
        exp_alerts:
          - exp_labels: {severity: ticket, validator: a, name: w0}
            exp_annotations:
              summary: 'Worker w0 of a has a checkpoint older than 15 minutes'
              runbook: docs/incidents/alerts.md#checkpoints-stale
