# Shared by the services, each of which turns on its own server.
server:
  address: 127.0.0.1

spring:
  datasource:
    url: jdbc:mariadb://127.0.0.1:3306/app
    username: app
    password: ${DB_PASSWORD:app-secret}

grpc:
  server:
    address: 127.0.0.1
    port: -1

dubbo:
  application:
    name: shop
    qos-enable: false
    enable-file-cache: false
  registry:
    address: N/A
  protocol:
    name: dubbo
    host: "2130706433"    # 127.0.0.1 as one number; with the usual spelling, Dubbo listens on all addresses

nebis:
  idempotent:
    failure-expression: none
    record-expire-hours: 24
    datasources:
      primary:
        create-schema: true
