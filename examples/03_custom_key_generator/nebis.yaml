nebis:
  idempotent:
    defaults: "0.5"
    operations:
      refund:
        key-generator: biz-seq-no
