# The configuration of Shop.java. Upgrades.java adds that of each service.
server: {address: 127.0.0.1, port: 0}
spring:
  main.banner-mode: "off"
  kafka:
    bootstrap-servers: ${NEBIS_TEST_KAFKA}
    consumer: {group-id: "${shop.name}", auto-offset-reset: earliest}
    listener: {ack-mode: record, poll-timeout: 100ms}
logging.level.root: error
nebis:
  idempotent:
    datasources.primary: {driver: sqlite, path: "${shop.name}.db", create-schema: true}
    instance: compat-lower-defaults
    record-expire-hours: 24
    lock-expire-millis: 30s
    budget-millis: 15s
    limits.start-timeout-millis: 60s
    scheduler-enabled: false
    canary.enabled: false
