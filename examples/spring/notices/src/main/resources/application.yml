spring:
  sql.init.mode: always
  modulith.events.jdbc.schema-initialization.enabled: true

nebis:
  idempotent:
    defaults: "0.7"
    failure-expression: none
    datasources.primary.create-schema: true
