# Settings of the order service. Every key has a default; this file shows those that one thinks about first.
nebis:
  idempotent:
    lock-expire-millis: 10000        # an instance that dies is taken for dead after this
    record-expire-hours: 24          # how long a repeated request gets the kept answer
    scheduler-interval-millis: 5000  # how often the dead are looked for
    http.unbound-names: [X-Bank-Mode]  # a retry without this header is still from the same sender
    token:
      current: k1
      keys:
        k1:
          # Signs one-time tokens. Make your own: openssl rand -base64 33
          secret: this-secret-is-public-take-your-own
