# Prometheus alerting rules for zef validators. The `runbook` annotation names the alert's section of the manual.
#
# severity page: clients are affected or funds are at risk. severity ticket: investigate within a day.
#
# A dead process exports nothing, and a comparison with nothing never fires. The recording rules therefore remember for
# 7 days what each validator had. Targets that a platform removes at rest need the label scales_to_zero="true".
groups:
  - name: zef
    rules:
      - record: zef:role:present
        expr: >-
          group by (validator, role, scales_to_zero)
          (zef_serving or label_replace(zef_controller_leads, "role", "controller", "", ""))
      - record: zef:role:expected
        expr: group by (validator, role) (last_over_time(zef:role:present{scales_to_zero!="true"}[7d]))
      - record: zef:lost_votes:max
        expr: max by (validator) (zef_worker_lost_votes)
      - record: zef:conflicts:sum
        expr: sum by (validator) (zef_worker_conflicts)
      # A shard that moves between two scrapes is briefly counted twice.
      - record: zef:conflicts:settled
        expr: min_over_time(zef:conflicts:sum[5m])
      - record: zef:conflicts:known
        expr: max_over_time(zef:conflicts:settled[7d] offset 1d)

      # The evidence is permanent, so this fires for a day after new evidence.
      - alert: ZefDoubleSigning
        expr: >-
          (max_over_time(zef:conflicts:sum[1d]) > 0 unless zef:conflicts:known > 0)
          or max_over_time(zef:conflicts:settled[1d]) > zef:conflicts:known
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.validator }} has evidence of equivocation: conflicting requests were certified'
          runbook: docs/incidents/alerts.md#double-signing
      - alert: ZefLostVotes
        expr: last_over_time(zef:lost_votes:max[7d]) > 0
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.validator }} has stopped voting because its object store lost votes'
          runbook: docs/incidents/alerts.md#lost-votes
      - alert: ZefKeyRetired
        expr: max by (validator) (zef_fault{cause="retired"}) > 0 unless on (validator) zef_outgoing == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.validator }} runs a key that has lost its seat, and gives clients no vote'
          runbook: docs/incidents/alerts.md#key-retired
      - alert: ZefValidatorDown
        expr: >-
          (group by (validator) (zef:role:expected{role=~"worker|validator"})
          unless on (validator) zef_serving{role=~"worker|validator"} == 1)
          or (group by (validator) (zef:role:expected{role="balancer"})
          unless on (validator) zef_serving{role=~"balancer|validator"} == 1)
          or max by (validator) (up{job="zef", scales_to_zero!="true"}) == 0
          or (max by (validator) (zef_network_own_vote) == 0 unless on (validator) zef_ready{role=~"worker|validator"} == 0)
        for: 30s
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.validator }} is down: it has no serving worker or balancer, or its public address gives no vote'
          runbook: docs/incidents/alerts.md#validator-down
      - alert: ZefCannotSign
        expr: >-
          max by (validator, name) (zef_fault{cause="signer"}) > 0
          or max by (validator, name) (zef_signer_key_usable) == 0
        for: 15s
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.name }} of {{ $labels.validator }} cannot sign: the signer or its key is unavailable'
          runbook: docs/incidents/alerts.md#cannot-sign
      - alert: ZefWakeFails
        expr: max by (validator) (zef_ready{role="validator"}) == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: 'The single process of {{ $labels.validator }} is not ready to serve'
          runbook: docs/incidents/alerts.md#wake-fails
      # The short window keeps an outage that has ended from paging.
      - alert: ZefQueriesFail
        expr: >-
          sum by (validator) (rate(zef_balancer_given_up_total[2m]))
          > 0.25 * sum by (validator) (rate(zef_balancer_queries_total[2m]))
          unless (sum by (validator) (rate(zef_balancer_given_up_total[40s])) == 0
          and sum by (validator) (rate(zef_balancer_queries_total[40s])) > 0)
        for: 2m
        labels: {severity: page}
        annotations:
          summary: 'More than 25 % of the queries to {{ $labels.validator }} get no response from a worker'
          runbook: docs/incidents/alerts.md#queries-fail
      - alert: ZefNoQuorum
        expr: min by (validator) (zef_network_quorum) < 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.validator }} cannot reach a quorum of validators, so payments cannot complete'
          runbook: docs/incidents/alerts.md#no-quorum
      # While another worker is ready, the controller fails over to it.
      - alert: ZefStoreTrouble
        expr: >-
          max by (validator, role, name) (zef_store_trouble or zef_fault{cause="store"}) > 0
          and on (validator) zef_ready{role="worker"} == 1
        for: 15s
        labels: {severity: ticket}
        annotations:
          summary: '{{ $labels.name }} of {{ $labels.validator }} cannot use its object store, but a worker can'
          runbook: docs/incidents/alerts.md#store-trouble
      - alert: ZefStoreTrouble
        expr: >-
          (max by (validator, role, name) (zef_store_trouble or zef_fault{cause="store"}) > 0
          unless on (validator) zef_ready{role="worker"} == 1)
          or max by (validator, role, name) (zef_fault{cause="object_refused"}) > 0
        for: 15s
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.name }} of {{ $labels.validator }} cannot read from or write to its object store'
          runbook: docs/incidents/alerts.md#store-trouble
      - alert: ZefStoreDamaged
        expr: max by (validator) (zef_fault{cause="damage"}) > 0
        for: 3m
        labels: {severity: page}
        annotations:
          summary: 'The store of {{ $labels.validator }} has a damaged, missing or stale object that has not been repaired'
          runbook: docs/incidents/alerts.md#store-damaged
      # Without a leading controller, the workers' own counts decide.
      - alert: ZefShardsUnserved
        expr: >-
          (max by (validator) (zef_controller_shards_unserved)
          or 1024 - sum by (validator) (zef_worker_shards{role="worker"})
          or (1024 * group by (validator) (zef:role:expected{role=~"worker|controller"})
          unless on (validator) zef_serving{role="validator"})) > 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: '{{ $value }} shards of {{ $labels.validator }} have no live worker'
          runbook: docs/incidents/alerts.md#shards-unserved
      - alert: ZefNoController
        expr: >-
          group by (validator) (zef:role:expected{role=~"worker|controller"})
          unless on (validator) (zef_controller_leads == 1 or zef_serving{role="validator"})
        for: 1m
        labels: {severity: page}
        annotations:
          summary: '{{ $labels.validator }} has no leading controller, so failover, autoscaling and healing have stopped'
          runbook: docs/incidents/alerts.md#no-controller
      # Controllers that keep losing the lease may also keep restarting, so the series has gaps.
      - alert: ZefLeaseFlapping
        expr: max by (validator) (max_over_time(zef_controller_lease_takeovers[1m])) >= 3
        labels: {severity: page}
        annotations:
          summary: 'The controller lease of {{ $labels.validator }} is flapping, so failover and autoscaling are unreliable'
          runbook: docs/incidents/alerts.md#lease-flapping
      # An auditor may have a Prometheus of its own.
      - alert: ZefNotMonitored
        expr: >-
          absent_over_time(zef:role:present[7d])
          unless on () (last_over_time(zef_audit_last_pass_timestamp_seconds[7d]) unless on () up{job="zef"})
        for: 5m
        labels: {severity: page}
        annotations:
          summary: 'Prometheus has no metrics of any validator, so no other alert can fire'
          runbook: docs/incidents/alerts.md#not-monitored
      - alert: ZefPeersUnmonitored
        expr: >-
          group by (validator) (zef_controller_leads or zef_serving{role="validator"})
          unless on (validator) (zef_network_quorum or zef_network_watched == 1)
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: 'No process of {{ $labels.validator }} probes the committee, so the loss of a quorum would go unnoticed'
          runbook: docs/incidents/alerts.md#peers-unmonitored
      - alert: ZefPublicationFails
        expr: max by (validator, name) (zef_fault{cause="publication"}) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: 'Worker {{ $labels.name }} of {{ $labels.validator }} cannot publish for auditors'
          runbook: docs/incidents/alerts.md#publication-fails
      - alert: ZefAuditUnproven
        # The range bridges a restart, which would otherwise start the 30 minutes again.
        expr: min by (source) (max by (instance, source) (last_over_time(zef_audit_clean[15m]))) < 1
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: 'The auditor cannot prove a recent public head of {{ $labels.source }}'
          runbook: docs/incidents/alerts.md#audit-unproven
      - alert: ZefAuditStopped
        # Every start exports 0 until its first pass ends. Only an auditor that is new to Prometheus gets time for that.
        expr: >-
          time() - max by (instance) (max_over_time(zef_audit_last_pass_timestamp_seconds[7d])) > 1800
          and on (instance) last_over_time(zef_audit_last_pass_timestamp_seconds[7d] offset 30m)
        labels: {severity: page}
        annotations:
          summary: 'The auditor at {{ $labels.instance }} has stopped, perhaps at a fault, or its first pass is slow'
          runbook: docs/incidents/alerts.md#audit-stopped
      - alert: ZefProcessDown
        expr: up{job="zef", scales_to_zero!="true"} < 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: 'Prometheus cannot scrape {{ $labels.instance }} of {{ $labels.validator }}'
          runbook: docs/incidents/alerts.md#process-down
      - alert: ZefWorkerCrashed
        expr: >-
          zef_worker_replayed_at_start > 0
          and on (instance) time() - process_start_time_seconds < 900
        labels: {severity: ticket}
        annotations:
          summary: 'Worker {{ $labels.name }} of {{ $labels.validator }} restarted after a crash'
          runbook: docs/incidents/alerts.md#worker-crashed
      - alert: ZefValidatorLags
        expr: max by (peer) (zef_network_peer_behind) > 100
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: '{{ $labels.peer }} is {{ $value }} requests behind the other validators'
          runbook: docs/incidents/alerts.md#validator-lags
      - alert: ZefValidatorLags
        expr: max by (validator) (zef_healer_overdue) > 0
        labels: {severity: ticket}
        annotations:
          summary: '{{ $labels.validator }} has not caught up two minutes after a quorum responded'
          runbook: docs/incidents/alerts.md#validator-lags
      - alert: ZefSweepStalled
        expr: max by (validator) (zef_healer_sweep_stalled) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: 'The sweep of {{ $labels.validator }} makes no progress, so some accounts may be unable to pay'
          runbook: docs/incidents/alerts.md#sweep-stalled
      - alert: ZefValidatorSilent
        expr: max by (peer) (zef_network_peer_votes or zef_network_peer_answers) < 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: '{{ $labels.peer }} does not respond, or does not vote'
          runbook: docs/incidents/alerts.md#validator-silent
      - alert: ZefSlowAnswers
        expr: >-
          histogram_quantile(0.99, sum by (validator, le) (rate(zef_balancer_answer_seconds_bucket[5m]))) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: 'The p99 query latency of {{ $labels.validator }} is above 1 s'
          runbook: docs/incidents/alerts.md#slow-answers
      - alert: ZefOverloaded
        expr: >-
          sum by (validator) (rate(zef_balancer_refused_total[5m]))
          > 0.05 * sum by (validator) (rate(zef_balancer_queries_total[5m]))
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: '{{ $labels.validator }} rejects more than 5 % of client queries'
          runbook: docs/incidents/alerts.md#overloaded
      - alert: ZefCheckpointsStale
        expr: max by (validator, name) (zef_checkpoint_age_seconds) > 900
        labels: {severity: ticket}
        annotations:
          summary: 'Worker {{ $labels.name }} of {{ $labels.validator }} has a checkpoint older than 15 minutes'
          runbook: docs/incidents/alerts.md#checkpoints-stale
      - alert: ZefCertificateExpires
        expr: min by (validator, name) (zef_certificate_end_seconds) - time() < 14 * 86400
        labels: {severity: ticket}
        annotations:
          summary: 'The TLS certificate of {{ $labels.name }} of {{ $labels.validator }} expires within 14 days'
          runbook: docs/incidents/alerts.md#certificate-expires
      # Renewal starts five minutes before expiry and is retried every minute.
      - alert: ZefStoreCredentialsExpire
        expr: min by (validator, name) (zef_store_credentials_end_seconds) - time() < 180
        labels: {severity: page}
        annotations:
          summary: 'The store credentials of {{ $labels.name }} of {{ $labels.validator }} expire within 3 minutes'
          runbook: docs/incidents/alerts.md#store-credentials-expire
      # Only the leading controller exports costs, and a new leader starts after 30 s. last_over_time bridges that gap.
      # Without --unit-price there is no fee metric in dollars, and this alert never fires.
      - alert: ZefCostsExceedFees
        expr: >-
          sum by (validator) (max by (validator, class) (last_over_time(zef_cost_dollars_per_hour[15m])))
          > max by (validator) (last_over_time(zef_cost_fees_dollars_per_hour[15m]))
        for: 6h
        labels: {severity: ticket}
        annotations:
          summary: 'Costs of {{ $labels.validator }} have exceeded its fees for 6 hours and are now ${{ printf "%.2f" $value }} per hour'
          runbook: docs/incidents/alerts.md#costs-exceed-fees
