# Alert rules for Nebis. Add this file to `rule_files`; see docs/operate/deploy.md#alerts.
# Each `job` is taken to be one fleet, and each rule has the severity `page` or `ticket`.
# The thresholds are starting points, and a fleet with little traffic needs longer windows. After a change, run
#   promtool test rules deploy/prometheus/alerts_test.yaml
# To make the links lead to your copy of the manual, run
#   sed '/^#/!s|runbook_url: |&https://git.example.com/nebis/blob/main/|' alerts.yaml > nebis-alerts.yaml
# Gauges that count records describe the whole fleet, so take their `max` over the instances, never their sum.
# An instance updates them once per `scheduler-interval-millis`, and not at all with `scheduler-enabled: false`.
groups:
  - name: nebis-duplicates
    rules:
      - record: job_operation:nebis_requests:increase15m
        expr: sum by (job, operation) (increase(nebis_requests_total[15m]))
      - record: job_operation:nebis_duplicates:increase15m
        expr: |-
          sum by (job, operation) (
            increase(nebis_requests_total{outcome=~"replayed|duplicate|in_progress|mismatch"}[15m]))
      # The usual share of duplicates. It leaves out the last hour, so that an incident does not become the norm.
      - record: job_operation:nebis_duplicates:ratio1d
        expr: |-
          sum by (job, operation) (
            increase(nebis_requests_total{outcome=~"replayed|duplicate|in_progress|mismatch"}[1d] offset 1h))
          / sum by (job, operation) (increase(nebis_requests_total[1d] offset 1h))
      - alert: NebisDuplicatesVanished
        expr: |-
          job_operation:nebis_duplicates:increase15m < 0.1 * job_operation:nebis_requests:increase15m * job_operation:nebis_duplicates:ratio1d
          and job_operation:nebis_requests:increase15m * job_operation:nebis_duplicates:ratio1d >= 20
        for: 15m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.operation }} sees almost no duplicates"
          description: Retries may be getting new keys and running twice.
          runbook_url: docs/operate/troubleshoot.md#a-duplicate-got-through
      - alert: NebisDuplicatesJumped
        expr: |-
          job_operation:nebis_duplicates:increase15m > 5 * job_operation:nebis_requests:increase15m * job_operation:nebis_duplicates:ratio1d
          and job_operation:nebis_duplicates:increase15m > 0.05 * job_operation:nebis_requests:increase15m
          and job_operation:nebis_duplicates:increase15m >= 20
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.operation }} sees five times its usual share of duplicates"
          description: A client retries too often, or different requests get the same key.
          runbook_url: docs/operate/troubleshoot.md#other-alerts
      - alert: NebisMismatches
        expr: |-
          sum by (job, operation) (increase(nebis_requests_total{outcome="mismatch"}[15m])) >= 5
          and sum by (job, operation) (increase(nebis_requests_total{outcome="mismatch"}[15m]))
            > 0.01 * job_operation:nebis_requests:increase15m
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "Over 1 % of the requests to {{ $labels.operation }} reuse a key for another request"
          description: The key rule or a client is wrong.
          runbook_url: docs/operate/troubleshoot.md#other-alerts

  - name: nebis-outcomes
    rules:
      - alert: NebisUnknownOutcomes
        expr: |
          max by (job, operation) (nebis_unknown_records + nebis_abandoned_records or nebis_unknown_records) > 0
        for: 10m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.operation }} has {{ $value }} unknown outcomes"
          description: Their keys are blocked until they are settled.
          runbook_url: docs/operate/troubleshoot.md#settle-an-unknown-outcome
      - alert: NebisAttemptsAbandoned
        expr: max by (job, operation) (nebis_abandoned_records) > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.operation }} has {{ $value }} attempts whose lease has ended"
          description: An instance has crashed or hangs. Their outcomes are unknown.
          runbook_url: docs/operate/troubleshoot.md#a-crash-left-many-unknown-outcomes
      - alert: NebisRequestsUnfinished
        expr: max by (job, operation) (nebis_oldest_unfinished_age_seconds) > 3600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.operation }} has been unfinished for {{ $value | humanizeDuration }}"
          description: A request has stopped between its steps, and nobody has retried it.
          runbook_url: docs/operate/troubleshoot.md#a-request-stays-unfinished
      - alert: NebisEffectsStanding
        expr: max by (job, operation) (nebis_standing_records) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.operation }} has {{ $value }} failed requests with an effect that was not undone"
          description: A customer may have paid for a request that was refused.
          runbook_url: docs/operate/troubleshoot.md#a-failed-request-left-an-effect
      - alert: NebisStuckInProgress
        expr: max by (job, operation) (nebis_oldest_processing_age_seconds) > 900
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.operation }} has been in progress for {{ $value | humanizeDuration }}"
          description: A handler is stuck, or no instance runs recovery.
          runbook_url: docs/operate/troubleshoot.md#a-key-is-stuck-in-progress
      - alert: NebisDamagedRecords
        expr: sum by (job, operation) (increase(nebis_damaged_records_total[10m])) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.operation }} has a damaged record"
          description: Requests with its key are refused.
          runbook_url: docs/operate/troubleshoot.md#a-record-or-the-table-is-damaged
      - alert: NebisCanaryFailing
        expr: nebis_canary_replay_success == 0 or nebis_canary_age_seconds > 300
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The canary of {{ $labels.instance }} gets no replay"
          description: Retries may be refused, or may run again.
          runbook_url: docs/operate/troubleshoot.md#other-alerts
      - alert: NebisUnprotectedRequests
        expr: |-
          sum by (job, operation) (increase(nebis_requests_total{outcome="unprotected"}[5m])) > 0
          and on (job) max by (job) (nebis_breaker_state) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.operation }} runs without protection during an outage"
          description: With on-store-failure set to allow, duplicates are executed.
          runbook_url: docs/operate/troubleshoot.md#a-duplicate-got-through

  - name: nebis-leases
    rules:
      - alert: NebisRecoveries
        expr: |-
          sum by (job, operation) (increase(nebis_recoveries_total[15m]))
            > 0.001 * sum by (job, operation) (increase(nebis_record_inserts_total[15m]))
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "Attempts of {{ $labels.operation }} lose their owners"
          description: Instances are crashing, or the lease is too short.
          runbook_url: docs/operate/troubleshoot.md#other-alerts
      - alert: NebisFencedOff
        expr: sum by (job, operation) (increase(nebis_fenced_off_total[10m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "An attempt of {{ $labels.operation }} finished after it was taken over"
          description: Its result was not recorded. Outside atomic mode, its effect may have happened twice.
          runbook_url: docs/operate/troubleshoot.md#other-alerts
      - alert: NebisLeaseTooShort
        expr: max by (job, operation) (nebis_lease_advised_seconds > nebis_lease_seconds)
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "The lease of {{ $labels.operation }} should be {{ $value | humanizeDuration }}"
          description: It is shorter than three times the handler's p99.
          runbook_url: docs/operate/troubleshoot.md#other-alerts
      - alert: NebisLeaseMarginThin
        expr: histogram_quantile(0.01, sum by (job, le) (rate(nebis_lease_margin_seconds_bucket[1h]))) < 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "Leases are renewed in their last second"
          description: The machines or the store pause.
          runbook_url: docs/operate/troubleshoot.md#other-alerts
      - alert: NebisRenewalsFailing
        expr: increase(nebis_lease_renewals_total{result="failed"}[5m]) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} cannot renew leases"
          description: Running attempts will lose their records.
          runbook_url: docs/operate/troubleshoot.md#other-alerts

  - name: nebis-backends
    rules:
      - alert: NebisBackendUnavailable
        expr: max by (job, store) (nebis_breaker_state) > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.store }} is unavailable"
          description: Requests get 503, unless it is a lock service with fail-open.
          runbook_url: docs/operate/troubleshoot.md#every-request-gets-503
      # A read-only, full or stalled store refuses requests while its circuit breaker stays closed.
      - alert: NebisRequestsRefused
        expr: sum by (job, operation) (increase(nebis_requests_total{outcome="unavailable"}[2m])) > 0
        for: 3m
        labels: {severity: page}
        annotations:
          summary: "Requests to {{ $labels.operation }} are refused with 503"
          description: Nebis cannot record them, so it does not run them. Its log has the cause.
          runbook_url: docs/operate/troubleshoot.md#every-request-gets-503
      - alert: NebisOverloaded
        expr: sum by (job, store) (increase(nebis_overloaded_total[5m])) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.store }} is too slow for the load"
          description: Requests are refused with 503.
          runbook_url: docs/operate/troubleshoot.md#every-request-gets-503
      - alert: NebisLockBypassed
        expr: sum by (job, operation) (increase(nebis_fail_open_total[5m])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.operation }} bypasses the lock service"
          description: Requests stay protected, but the store has more load.
          runbook_url: docs/operate/troubleshoot.md#other-alerts
      - alert: NebisPoolSaturated
        expr: histogram_quantile(0.99, sum by (job, store, le) (rate(nebis_pool_wait_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "Requests wait {{ $value | humanizeDuration }} for a connection to {{ $labels.store }}"
          description: The server is slow, or max-sessions is too low.
          runbook_url: docs/operate/troubleshoot.md#every-request-gets-503
      - alert: NebisUnresolvedWrites
        expr: sum by (job, store) (increase(nebis_ambiguous_writes_total{resolved="unresolved"}[10m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "A write to {{ $labels.store }} may or may not have been applied"
          description: Its reply was lost, and the record could not be read back.
          runbook_url: docs/operate/troubleshoot.md#the-database-failed-over
      - alert: NebisCleanupBehind
        expr: max by (job, store) (nebis_cleanup_lag_seconds) > 2 * 86400
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "Clean-up of {{ $labels.store }} is {{ $value | humanizeDuration }} behind"
          description: The record table keeps growing.
          runbook_url: docs/operate/troubleshoot.md#other-alerts
      - alert: NebisClockSkew
        expr: abs(nebis_clock_skew_seconds) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The clocks of {{ $labels.instance }} and {{ $labels.store }} differ by {{ $value | humanizeDuration }}"
          description: Leases and retention follow the store's clock.
          runbook_url: docs/operate/troubleshoot.md#other-alerts

  - name: nebis-consumers
    rules:
      - alert: NebisMessagesParked
        expr: sum by (operation) (increase(nebis_messages_total{action="parked"}[10m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.operation }} has parked messages"
          description: They wait in its dead-letter queue or topic, each with its reason.
          runbook_url: docs/operate/troubleshoot.md#other-alerts
      - alert: NebisConsumerDisconnected
        expr: sum by (operation) (nebis_consumers_connected) == 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "No consumer of {{ $labels.operation }} can reach its broker"
          description: Its messages are not being processed.
          runbook_url: docs/operate/troubleshoot.md#other-alerts

  - name: nebis-instances
    rules:
      - alert: NebisLogDropped
        expr: increase(nebis_log_dropped_total[10m]) > 0 or increase(nebis_gateway_access_log_dropped_total[10m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} drops log lines"
          description: The reader of its log is too slow.
          runbook_url: docs/operate/troubleshoot.md#other-alerts
      - alert: NebisGatewayReloadFailed
        expr: nebis_gateway_last_reload_successful == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} refused its new configuration"
          description: It keeps the old one, and will not start with the new one.
          runbook_url: docs/operate/troubleshoot.md#the-gateway
      - alert: NebisGatewayUpstreamFailing
        expr: |-
          sum by (job) (rate(nebis_gateway_upstream_failures_total[5m]))
            > 0.01 * sum by (job) (rate(nebis_gateway_requests_total[5m]))
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The upstream fails for over 1 % of the requests"
          description: Protected requests that it has received become unknown outcomes.
          runbook_url: docs/operate/troubleshoot.md#the-gateway
      - alert: NebisGatewayAtCapacity
        expr: sum by (job, limit) (increase(nebis_gateway_refusals_total[5m])) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The gateway refuses requests at its limit {{ $labels.limit }}"
          description: They do not run, and their keys stay free. Its log names the remedy.
          runbook_url: docs/operate/troubleshoot.md#the-gateway
      - alert: NebisGatewayDropsClients
        expr: sum by (job) (increase(nebis_gateway_dropped_clients_total[10m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "The gateway drops slow clients to free memory"
          description: Their uploads and downloads break off. Raise max-buffered-bytes and the container's memory.
          runbook_url: docs/operate/troubleshoot.md#the-gateway
      - alert: NebisReceiptMiddlewareMissing
        expr: sum by (job, operation) (increase(nebis_gateway_receipts_total{result=~"no-middleware|bad-signature"}[3m])) > 0
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "The service behind {{ $labels.operation }} lacks the receipt middleware or its secret"
          description: Its requests get 503 and do not run. `nebis doctor` names the instances.
          runbook_url: docs/operate/troubleshoot.md#the-gateway
      - alert: NebisWebhookHeld
        expr: |-
          clamp_min(max by (job, operation) (nebis_gateway_redelivery_window_seconds)
            - max by (job, operation) (nebis_oldest_unknown_age_seconds > 300), 0)
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.operation }} holds an event; expect redeliveries for at most {{ $value | humanizeDuration }}"
          description: Settling delivers nothing. After the sender's last try, you must have the event sent again.
          runbook_url: docs/operate/troubleshoot.md#the-gateway
