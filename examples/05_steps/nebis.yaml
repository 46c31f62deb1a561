nebis:
  idempotent:
    defaults: "0.5"
