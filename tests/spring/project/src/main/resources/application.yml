server:
  address: 127.0.0.1
  port: 0
management:
  endpoints.web.exposure.include: health, metrics
  endpoint.health.show-details: always
spring.sql.init.mode: always
nebis.idempotent:
  failure-expression: none
  record-expire-hours: 24
  datasources.primary.create-schema: true
---
spring:
  config.activate.on-profile: servers
  datasource:
    url: jdbc:postgresql://${NEBIS_TEST_POSTGRES}/postgres?socketTimeout=600
    username: app
    password: app-secret
  data.redis:
    url: redis://nebis-lock:lock-secret@${NEBIS_TEST_REDIS}
    username: nebis-lock  # Redisson does not read it from the URL
    password: lock-secret
---
spring:
  config.activate.on-profile: sharding
  datasource:
    driver-class-name: org.apache.shardingsphere.driver.ShardingSphereDriver
    url: jdbc:shardingsphere:classpath:sharding.yaml?placeholder-type=environment
  sql.init.mode: never
nebis.idempotent:
  service: sharded
  table-name: sharded_record
  datasources.primary:
    url: jdbc:postgresql://${NEBIS_TEST_POSTGRES}/postgres
    username: app
    password: app-secret
