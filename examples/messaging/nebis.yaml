nebis:
  idempotent:
    brokers:
      rabbitmq:
        servers: ["${BROKER}"]
        user: app
        password: app-secret
      kafka:
        servers: ["${BROKER}"]
      rocketmq:
        servers: ["${BROKER}"]
        user: app
        password: app-secret
