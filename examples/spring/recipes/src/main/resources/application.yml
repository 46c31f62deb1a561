server:
  address: 127.0.0.1

spring:
  datasource:
    url: jdbc:mysql://127.0.0.1:3306/app
    username: app
    password: ${DB_PASSWORD:app-secret}
  sql.init.mode: always
  http.client: {connect-timeout: 5s, read-timeout: 20s}

provider:
  url: ${PROVIDER_URL}
  key: ${PROVIDER_KEY}
  webhook-secret: ${WEBHOOK_SECRET}

# [nebis]
nebis:
  idempotent:
    failure-expression: "#result instanceof T(io.nebis.example.shop.common.R) and #result.code != 200"
    datasources.primary.create-schema: true
# [/nebis]
