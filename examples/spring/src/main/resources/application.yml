server:
  address: 127.0.0.1

spring:
  application:
    name: orders
  datasource:
    url: jdbc:mariadb://127.0.0.1:3306/app
    username: app
    password: ${DB_PASSWORD:app-secret}
  data:
    redis:
      host: 127.0.0.1
      port: 6379
  sql:
    init:
      mode: always

# The records are stored in spring.datasource, and the locks in spring.data.redis.
nebis:
  idempotent:
    # The annotations are those of the original design, so their effects are declared here.
    effects: database
    failure-expression: none
    outcome-resolver: orderResolver
    datasources:
      primary:
        create-schema: true
    lock-expire-millis: 10000
    record-expire-hours: 24
    duplicate-handler: throw
