# Shared by the three services. The scene passes each one its name and the address of the next.
server:
  address: 127.0.0.1

spring:
  datasource:
    url: jdbc:mariadb://127.0.0.1:3306/app
    username: app
    password: ${DB_PASSWORD:app-secret}

nebis:
  clients:
    services: orders, payments
  idempotent:
    failure-expression: none    # these services throw their failures
    service: ${spring.application.name}
    datasources:
      primary:
        create-schema: true
