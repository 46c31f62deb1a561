nebis:
  idempotent:
    datasources:
      primary:
        driver: postgres
        address: ${PGHOST:127.0.0.1}:${PGPORT:5432}
        database: postgres
        username: ${PGUSER:app}
        create-schema: true
