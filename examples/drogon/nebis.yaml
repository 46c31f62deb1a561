nebis:
  idempotent:
    datasources:
      primary:
        driver: postgres
        address: 127.0.0.1:${PGPORT:5432}
        database: postgres
        username: app
        create-schema: true
    lock:
      driver: redis
      address: 127.0.0.1:${REDIS_PORT:6379}
    operations:
      createOrder:
        key-from-header: Idempotency-Key
      payOrder:
        key-expression: "#parameters['id']"
