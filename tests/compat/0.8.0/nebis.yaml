# A configuration as it was written for Nebis 0.8.0.
nebis:
  idempotent:
    service: depot
    datasources:
      primary: {driver: sqlite, path: records.db}
      pg: {driver: postgres, address: "127.0.0.1:1", database: postgres, username: app, sslmode: disable}
      maria: {driver: mysql, address: "127.0.0.1:1", database: app, username: app, password: app-secret}
    instance: compat-0-8-0
    record-expire-hours: 8760
    lock-expire-millis: 30s
    budget-millis: 15s
    local-cache-millis: 0
    scheduler-enabled: false
    scheduler-time-zone: UTC
    canary: {enabled: false}
