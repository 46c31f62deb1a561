nebis:
  idempotent:
    operations:
      refund:
        key-generator: biz-seq-no
