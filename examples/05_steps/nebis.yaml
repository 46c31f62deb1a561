nebis:
  idempotent:
    defaults: "0.6"
