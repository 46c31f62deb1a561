# The configuration of User.java.
spring:
  main: {web-application-type: none, banner-mode: "off"}
  datasource: {username: app, password: app-secret}
logging.level.root: warn
nebis:
  idempotent:
    defaults: "0.6"
    failure-expression: none
    instance: compat-0-6-0
    record-expire-hours: 8760
    lock-expire-millis: 30s
    budget-millis: 15s
    scheduler-enabled: false
    canary.enabled: false
    operations:
      # After a start, a crashed request stays in progress for one lease.
      book: {lock-expire-millis: 10s, budget-millis: 9s}
      transfer: {claim: inside}
      submit: {default-noise: true}
