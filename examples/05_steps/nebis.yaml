nebis:
  idempotent:
    record-expire-hours: 24   # how long a repeated call gets the first result; records are in nebis.db
