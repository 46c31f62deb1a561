nebis:
  idempotent:
    datasources:
      primary:
        driver: postgres
        address: 127.0.0.1:${PGPORT:5432}
        database: ${PGDATABASE:postgres}
        create-schema: true   # create the record table if it is missing
    http:
      listen: 127.0.0.1:${PORT:8080}
