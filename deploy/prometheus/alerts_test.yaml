# promtool test rules deploy/prometheus/alerts_test.yaml
# Each case is quiet at first, also during a short or small disturbance, and then fires its alert.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: NebisDuplicatesVanished
    interval: 1m
    input_series:
      - {series: 'nebis_requests_total{operation="pay", outcome="fresh"}', values: 0+100x180}
      - {series: 'nebis_requests_total{operation="pay", outcome="replayed"}', values: 0+10x120 1200x60}
    promql_expr_test:
      - {eval_time: 2h, exp_samples: [], expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})'}
      - eval_time: 155m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisDuplicatesVanished"}', value: 1}]

  - name: NebisDuplicatesJumped
    interval: 1m
    input_series:
      - {series: 'nebis_requests_total{operation="pay", outcome="fresh"}', values: 0+100x180}
      - {series: 'nebis_requests_total{operation="pay", outcome="replayed"}', values: 0+1x120 220+100x59}
    promql_expr_test:
      - {eval_time: 2h, exp_samples: [], expr: *firing }
      - eval_time: 135m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisDuplicatesJumped"}', value: 1}]

  - name: NebisMismatches
    interval: 1m
    input_series:
      - {series: 'nebis_requests_total{operation="pay", outcome="fresh"}', values: 0+200x80}
      - {series: 'nebis_requests_total{operation="pay", outcome="mismatch"}', values: 0+1x40 48+8x39}
    promql_expr_test:
      - {eval_time: 40m, exp_samples: [], expr: *firing }
      - eval_time: 65m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisMismatches"}', value: 1}]

  - name: NebisUnknownOutcomes
    interval: 1m
    input_series:
      - {series: 'nebis_unknown_records{operation="pay"}', values: 0x19 2x40}
    promql_expr_test:
      - {eval_time: 25m, exp_samples: [], expr: *firing }
      - eval_time: 35m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisUnknownOutcomes"}', value: 1}]

  - name: NebisAttemptsAbandoned
    interval: 1m
    input_series:
      - {series: 'nebis_unknown_records{operation="pay"}', values: 0x60}
      - {series: 'nebis_abandoned_records{operation="pay"}', values: 0x19 500x40}
    promql_expr_test:
      - {eval_time: 19m, exp_samples: [], expr: *firing }
      - eval_time: 22m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisAttemptsAbandoned"}', value: 1}]
      - eval_time: 31m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="NebisAttemptsAbandoned"}', value: 1}
          - {labels: '{alertname="NebisUnknownOutcomes"}', value: 1}

  - name: NebisRequestsUnfinished
    interval: 1m
    input_series:
      - {series: 'nebis_unknown_records{operation="checkout"}', values: 0x80}
      - {series: 'nebis_oldest_unfinished_age_seconds{operation="checkout"}', values: 0+60x80}
    promql_expr_test:
      - {eval_time: 60m, exp_samples: [], expr: *firing }
      - eval_time: 70m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisRequestsUnfinished"}', value: 1}]

  - name: NebisEffectsStanding
    interval: 1m
    input_series:
      - {series: 'nebis_standing_records{operation="checkout"}', values: 0x10 1x20}
    promql_expr_test:
      - {eval_time: 12m, exp_samples: [], expr: *firing }
      - eval_time: 20m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisEffectsStanding"}', value: 1}]

  - name: NebisStuckInProgress
    interval: 1m
    input_series:
      - {series: 'nebis_oldest_processing_age_seconds{operation="pay"}', values: 0+60x40}
    promql_expr_test:
      - {eval_time: 18m, exp_samples: [], expr: *firing }
      - eval_time: 25m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisStuckInProgress"}', value: 1}]

  - name: NebisDamagedRecords
    interval: 1m
    input_series:
      - {series: 'nebis_damaged_records_total{operation="pay"}', values: 0x19 1x20}
    promql_expr_test:
      - {eval_time: 15m, exp_samples: [], expr: *firing }
      - eval_time: 22m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisDamagedRecords"}', value: 1}]

  - name: NebisCanaryFailing
    interval: 1m
    input_series:
      - {series: 'nebis_canary_replay_success', values: 1x9 0 1x9 0x20}
    promql_expr_test:
      - {eval_time: 16m, exp_samples: [], expr: *firing }
      - eval_time: 30m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisCanaryFailing"}', value: 1}]

  - name: NebisUnprotectedRequests
    interval: 1m
    input_series:
      - {series: 'nebis_requests_total{operation="pay", outcome="unprotected"}', values: 0+5x40}
      - {series: 'nebis_breaker_state{store="primary"}', values: 0x19 2x20}
    promql_expr_test:
      - {eval_time: 15m, exp_samples: [], expr: *firing }
      - eval_time: 25m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="NebisUnprotectedRequests"}', value: 1}
          - {labels: '{alertname="NebisBackendUnavailable"}', value: 1}

  - name: NebisRecoveries
    interval: 1m
    input_series:
      - {series: 'nebis_record_inserts_total{operation="pay"}', values: 0+2000x80}
      - {series: 'nebis_recoveries_total{operation="pay", to="unknown"}', values: 0+1x40 50+10x39}
    promql_expr_test:
      - {eval_time: 40m, exp_samples: [], expr: *firing }
      - eval_time: 65m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisRecoveries"}', value: 1}]

  - name: NebisFencedOff
    interval: 1m
    input_series:
      - {series: 'nebis_fenced_off_total{operation="pay"}', values: 0x19 1x20}
    promql_expr_test:
      - {eval_time: 15m, exp_samples: [], expr: *firing }
      - eval_time: 22m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisFencedOff"}', value: 1}]

  - name: NebisLeaseTooShort
    interval: 1m
    input_series:
      - {series: 'nebis_lease_seconds{operation="pay"}', values: 10x140}
      - {series: 'nebis_lease_advised_seconds{operation="pay"}', values: 5x69 30x70}
    promql_expr_test:
      - {eval_time: 69m, exp_samples: [], expr: *firing }
      - eval_time: 135m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisLeaseTooShort"}', value: 1}]

  - name: NebisLeaseMarginThin
    interval: 1m
    input_series:
      - {series: 'nebis_lease_margin_seconds_bucket{le="1"}', values: 0x29 10+10x30}
      - {series: 'nebis_lease_margin_seconds_bucket{le="10"}', values: 0+100x60}
      - {series: 'nebis_lease_margin_seconds_bucket{le="+Inf"}', values: 0+100x60}
    promql_expr_test:
      - {eval_time: 29m, exp_samples: [], expr: *firing }
      - eval_time: 55m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisLeaseMarginThin"}', value: 1}]

  - name: NebisRenewalsFailing
    interval: 1m
    input_series:
      - {series: 'nebis_lease_renewals_total{result="failed"}', values: 0x4 1x24 2+1x20}
    promql_expr_test:
      - {eval_time: 18m, exp_samples: [], expr: *firing }
      - eval_time: 45m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisRenewalsFailing"}', value: 1}]

  - name: NebisBackendUnavailable
    interval: 1m
    input_series:
      - {series: 'nebis_breaker_state{store="primary"}', values: 0x4 2 0x13 2x20}
    promql_expr_test:
      - {eval_time: 7m, exp_samples: [], expr: *firing }
      - eval_time: 25m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisBackendUnavailable"}', value: 1}]

  - name: NebisRequestsRefused
    interval: 1m
    input_series:
      - {series: 'nebis_requests_total{operation="pay", outcome="unavailable"}', values: 0x4 9x14 19+10x20}
      - {series: 'nebis_breaker_state{store="primary"}', values: 0x40}
    promql_expr_test:
      - {eval_time: 8m, exp_samples: [], expr: *firing }
      - eval_time: 25m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisRequestsRefused"}', value: 1}]

  - name: NebisOverloaded
    interval: 1m
    input_series:
      - {series: 'nebis_overloaded_total{store="primary"}', values: 0x19 5+5x20}
    promql_expr_test:
      - {eval_time: 22m, exp_samples: [], expr: *firing }
      - eval_time: 30m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisOverloaded"}', value: 1}]

  - name: NebisLockBypassed
    interval: 1m
    input_series:
      - {series: 'nebis_fail_open_total{operation="pay"}', values: 0x19 5+5x20}
    promql_expr_test:
      - {eval_time: 25m, exp_samples: [], expr: *firing }
      - eval_time: 35m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisLockBypassed"}', value: 1}]

  - name: NebisPoolSaturated
    interval: 1m
    input_series:
      - {series: 'nebis_pool_wait_seconds_bucket{store="primary", le="0.1"}', values: 0+100x19 1950+50x20}
      - {series: 'nebis_pool_wait_seconds_bucket{store="primary", le="1"}', values: 0+100x40}
      - {series: 'nebis_pool_wait_seconds_bucket{store="primary", le="+Inf"}', values: 0+100x40}
    promql_expr_test:
      - {eval_time: 19m, exp_samples: [], expr: *firing }
      - eval_time: 35m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisPoolSaturated"}', value: 1}]

  - name: NebisUnresolvedWrites
    interval: 1m
    input_series:
      - {series: 'nebis_ambiguous_writes_total{store="primary", resolved="unresolved"}', values: 0x19 1x20}
    promql_expr_test:
      - {eval_time: 15m, exp_samples: [], expr: *firing }
      - eval_time: 22m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisUnresolvedWrites"}', value: 1}]

  - name: NebisCleanupBehind
    interval: 1m
    input_series:
      - {series: 'nebis_cleanup_lag_seconds{store="primary"}', values: 86400x69 200000x70}
    promql_expr_test:
      - {eval_time: 69m, exp_samples: [], expr: *firing }
      - eval_time: 135m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisCleanupBehind"}', value: 1}]

  - name: NebisClockSkew
    interval: 1m
    input_series:
      - {series: 'nebis_clock_skew_seconds{store="primary"}', values: 0.2x19 -3x20}
    promql_expr_test:
      - {eval_time: 19m, exp_samples: [], expr: *firing }
      - eval_time: 30m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisClockSkew"}', value: 1}]

  - name: NebisMessagesParked
    interval: 1m
    input_series:
      - {series: 'nebis_messages_total{action="parked"}', values: 0x19 2x20}
      - {series: 'nebis_messages_total{action="acknowledged"}', values: 0+50x40}
    promql_expr_test:
      - {eval_time: 15m, exp_samples: [], expr: *firing }
      - eval_time: 22m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisMessagesParked"}', value: 1}]

  - name: NebisConsumerDisconnected
    interval: 1m
    input_series:
      - {series: 'nebis_consumers_connected', values: 1x19 0x20}
    promql_expr_test:
      - {eval_time: 22m, exp_samples: [], expr: *firing }
      - eval_time: 27m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisConsumerDisconnected"}', value: 1}]

  - name: NebisLogDropped
    interval: 1m
    input_series:
      - {series: 'nebis_log_dropped_total', values: 0x19 7x20}
    promql_expr_test:
      - {eval_time: 15m, exp_samples: [], expr: *firing }
      - eval_time: 22m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisLogDropped"}', value: 1}]

  - name: NebisGatewayAtCapacity
    interval: 1m
    input_series:
      - {series: 'nebis_gateway_refusals_total{limit="max-requests"}', values: 0x19 5+5x20}
    promql_expr_test:
      - {eval_time: 22m, exp_samples: [], expr: *firing }
      - eval_time: 30m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisGatewayAtCapacity"}', value: 1}]

  - name: NebisGatewayDropsClients
    interval: 1m
    input_series:
      - {series: nebis_gateway_dropped_clients_total, values: 0x19 5x20}
    promql_expr_test:
      - {eval_time: 19m, exp_samples: [], expr: *firing }
      - eval_time: 22m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisGatewayDropsClients"}', value: 1}]

  - name: NebisGatewayReloadFailed
    interval: 1m
    input_series:
      - {series: 'nebis_gateway_last_reload_successful', values: 1x19 0x20}
    promql_expr_test:
      - {eval_time: 22m, exp_samples: [], expr: *firing }
      - eval_time: 30m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisGatewayReloadFailed"}', value: 1}]

  - name: NebisReceiptMiddlewareMissing
    interval: 1m
    input_series:
      - {series: 'nebis_gateway_receipts_total{operation="pay", result="closed"}', values: 0+5x40}
      - {series: 'nebis_gateway_receipts_total{operation="pay", result="no-middleware"}', values: 0x9 2x9 3+1x20}
    promql_expr_test:
      - {eval_time: 15m, exp_samples: [], expr: *firing }
      - eval_time: 30m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisReceiptMiddlewareMissing"}', value: 1}]

  - name: NebisWebhookHeld
    interval: 1m
    input_series:
      - {series: 'nebis_gateway_redelivery_window_seconds{operation="events", provider="shopify"}', values: 14400x20}
      - {series: 'nebis_oldest_unknown_age_seconds{operation="events"}', values: 0+60x20}
      - {series: 'nebis_oldest_unknown_age_seconds{operation="pay"}', values: 0+60x20}
    promql_expr_test:
      - {eval_time: 5m, exp_samples: [], expr: *firing }
      - eval_time: 10m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisWebhookHeld"}', value: 1}]

  - name: NebisGatewayUpstreamFailing
    interval: 1m
    input_series:
      - {series: 'nebis_gateway_requests_total{class="2xx"}', values: 0+1000x40}
      - {series: 'nebis_gateway_upstream_failures_total{kind="timeout"}', values: 0+1x19 69+50x20}
    promql_expr_test:
      - {eval_time: 19m, exp_samples: [], expr: *firing }
      - eval_time: 30m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisGatewayUpstreamFailing"}', value: 1}]

  - name: every instance reports the fleet's unknown records, and they are counted once
    interval: 1m
    input_series:
      - {series: 'nebis_unknown_records{job="shop", instance="a", operation="pay"}', values: 3x20}
      - {series: 'nebis_unknown_records{job="shop", instance="b", operation="pay"}', values: 3x20}
    alert_rule_test:
      - eval_time: 15m
        alertname: NebisUnknownOutcomes
        exp_alerts:
          - exp_labels: {job: shop, operation: pay, severity: page}
            exp_annotations:
              summary: pay has 3 unknown outcomes
              description: Their keys are blocked until they are settled.
              runbook_url: docs/operate/troubleshoot.md#settle-an-unknown-outcome

  - name: a canary that has stopped running
    interval: 1m
    input_series:
      - {series: nebis_canary_replay_success, values: 1x20}
      - {series: nebis_canary_age_seconds, values: 0+60x20}
    promql_expr_test:
      - eval_time: 15m
        expr: *firing
        exp_samples: [{labels: '{alertname="NebisCanaryFailing"}', value: 1}]

  - name: duplicates have not vanished when all traffic has
    interval: 1m
    input_series:
      - {series: 'nebis_requests_total{operation="pay", outcome="fresh"}', values: 0+100x120 12000x60}
      - {series: 'nebis_requests_total{operation="pay", outcome="replayed"}', values: 0+10x120 1200x60}
    promql_expr_test:
      - {eval_time: 155m, exp_samples: [], expr: *firing }
