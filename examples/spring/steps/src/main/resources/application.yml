server:
  address: 127.0.0.1

spring:
  datasource:
    url: jdbc:mariadb://127.0.0.1:3306/app
    username: app
    password: ${DB_PASSWORD:app-secret}

nebis:
  idempotent:
    http.unbound-names: [X-Pause, X-Pause-Id]   # anonymous callers are told apart by their headers, and these change
    datasources:
      primary:
        create-schema: true

partners:
  url: http://127.0.0.1:9000
