nebis:
  idempotent:
    defaults: "0.4"
    operations:
      refund:
        key-generator: biz-seq-no
