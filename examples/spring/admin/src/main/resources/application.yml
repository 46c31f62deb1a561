server:
  address: 127.0.0.1

spring:
  datasource:
    dynamic:
      primary: master
      datasource:
        master:
          url: jdbc:mariadb://${DB_ADDRESS:127.0.0.1:3306}/app
          username: app
          password: ${DB_PASSWORD:app-secret}
  sql:
    init:
      mode: always

sa-token:
  is-print: false

nebis.idempotent.datasources.primary.create-schema: true
nebis.idempotent.record-expire-hours: 24
nebis.idempotent.failure-expression: "#result.code != 200"
