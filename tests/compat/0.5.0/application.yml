# The configuration of User.java.
spring:
  main: {web-application-type: none, banner-mode: "off"}
  datasource: {username: app, password: app-secret}
logging.level.root: warn
nebis:
  idempotent:
    defaults: "0.5"
    instance: compat-0-5-0
    record-expire-hours: 8760
    lock-expire-millis: 30s
    budget-millis: 15s
    scheduler-enabled: false
    canary.enabled: false
