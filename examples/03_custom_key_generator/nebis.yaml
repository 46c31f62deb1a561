nebis:
  idempotent:
    defaults: "0.6"
    operations:
      refund:
        key-generator: biz-seq-no
