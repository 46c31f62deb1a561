nebis:
  idempotent:
    defaults: "0.4"
    record-expire-hours: 24   # how long a repeated request gets the stored result
