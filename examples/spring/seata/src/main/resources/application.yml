server:
  address: 127.0.0.1

spring:
  application:
    name: checkout
  datasource:
    url: jdbc:mariadb://127.0.0.1:3306/app
    username: app
    password: ${DB_PASSWORD:app-secret}

stock:
  url: jdbc:mariadb://127.0.0.1:3306/stock

seata:
  service:
    vgroup-mapping:
      default_tx_group: default
    grouplist:
      default: 127.0.0.1:8091

# The records are stored in spring.datasource, outside the global transaction.
nebis:
  idempotent:
    failure-expression: none
    record-expire-hours: 24
    datasources:
      primary:
        create-schema: true

logging:
  level:
    org.apache.seata: warn
