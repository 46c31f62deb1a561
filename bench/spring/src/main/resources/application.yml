server:
  address: 127.0.0.1
  port: 0
  tomcat.max-keep-alive-requests: -1

spring:
  main:
    banner-mode: "off"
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
    defaults: "0.6"
    effects: database
    datasources:
      primary:
        create-schema: true
    locks:
      in-process:
        driver: local
    operations:
      withoutRedis:
        local-cache-millis: 0
        lock-name: in-process
      uncached:
        local-cache-millis: 0
