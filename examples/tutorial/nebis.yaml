# `nebis config schema` describes every setting.
nebis:
  idempotent:
    record-expire-hours: 24  # How long a repeat gets the first response.
    datasources:
      primary:  # The store for the records. All instances must share it.
        driver: sqlite
        path: nebis.db
        create-schema: true
