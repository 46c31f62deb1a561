# Several instances behind a load balancer: records in PostgreSQL, Redis in front of it. Every instance has this file.
nebis:
  idempotent:
    service: shop
    key-prefix: "shop:"
    datasources:
      primary:
        driver: postgres
        address: 127.0.0.1:5432
        database: postgres
        username: app
        create-schema: true
    lock:
      driver: redis
      address: 127.0.0.1:6379
    fail-open: true
    operations:
      createOrder:
        key-from-header: Idempotency-Key
        mode: execute
