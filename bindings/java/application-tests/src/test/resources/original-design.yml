# Every setting of the original design, with its value there.
forgeadmin:
  idempotent:
    enabled: true
    datasource-name: primary
    duplicate-handler: return
    fail-open: true
    lock-expire-millis: 10000
    lock-renew: {enabled: true, renew-interval-millis: 3000, max-expire-millis: 60000}
    processing-timeout-millis: 300000
    record-expire-hours: 24
    retryable-exceptions: [org.springframework.dao.DataAccessException, java.util.concurrent.TimeoutException]
    scheduler-enabled: true
    scheduler-interval-millis: 60000
