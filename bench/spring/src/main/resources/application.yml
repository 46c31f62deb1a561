server:
  address: 127.0.0.1
  port: 0
  tomcat.max-keep-alive-requests: -1

spring:
  main:
    banner-mode: "off"
  servlet.multipart:
    max-file-size: 16MB
    max-request-size: 16MB
  datasource:
    username: app
    password: app-secret
    hikari:
      maximum-pool-size: 32

logging:
  level:
    root: warn

nebis:
  idempotent:
    effects: database
    failure-expression: none
    record-expire-hours: 24
    datasources:
      primary:
        create-schema: true
    locks:
      in-process:
        driver: local
      cache:
        url: ${spring.data.redis.url}
        cache-only: true
    operations:
      withRedis:
        local-cache-millis: 0
        lock-name: cache
      withoutRedis:
        local-cache-millis: 0
        lock-name: in-process
      uncached:
        local-cache-millis: 0
