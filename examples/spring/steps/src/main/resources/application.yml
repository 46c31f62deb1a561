server:
  address: 127.0.0.1

spring:
  datasource:
    url: jdbc:mariadb://127.0.0.1:3306/app
    username: app
    password: ${DB_PASSWORD:app-secret}

nebis:
  idempotent:
    defaults: "0.4"
    http.unbound-names: [X-Pause]   # anonymous callers are told apart by their headers, and this one changes
    datasources:
      primary:
        create-schema: true

bank:
  url: http://127.0.0.1:9000
