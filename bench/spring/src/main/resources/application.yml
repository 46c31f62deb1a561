spring:
  main:
    banner-mode: "off"
    web-application-type: none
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
    defaults: "0.4"
    effects: database
    datasources:
      primary:
        create-schema: true
    operations:
      uncached:
        local-cache-millis: 0
