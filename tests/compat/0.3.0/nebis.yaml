# A configuration as it was written for Nebis 0.3.0. The secret is made up, and guards nothing but data/.
nebis:
  idempotent:
    defaults: "0.3"
    service: billing
    datasources:
      primary: {driver: sqlite, path: records.db}
      pg: {driver: postgres, address: "127.0.0.1:1", database: postgres, username: app, sslmode: disable}
      maria: {driver: mysql, address: "127.0.0.1:1", database: app, username: app, password: app-secret}
    instance: compat-0-3-0
    record-expire-hours: 8760
    lock-expire-millis: 30s
    budget-millis: 15s
    local-cache-millis: 0
    scheduler-enabled: false
    scheduler-time-zone: UTC
    canary: {enabled: false}
    seal:
      current: s1
      keys:
        s1: {secret: "compat-only-seal-Zr4uN8eW1qK6xV3mG9tY2bC7hJ5pL0dF"}
    operations:
      invoice:
        key-from-header: Idempotency-Key
        business-fields: {order: "#body.order"}
