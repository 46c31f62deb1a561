nebis:
  idempotent:
    defaults: "0.4"
