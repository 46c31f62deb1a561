nebis:
  idempotent:
    datasources:
      primary: {driver: sqlite, path: shop.db, create-schema: true}
    coordinators:
      main:
        driver: dtm
        url: ${DTM}
    operations:
      checkout:
        mode: hooked
        transaction-hooks: main
