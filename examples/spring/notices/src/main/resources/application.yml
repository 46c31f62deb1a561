spring:
  sql.init.mode: always
  modulith.events.jdbc.schema-initialization.enabled: true

nebis:
  idempotent:
    failure-expression: none
    datasources.primary.create-schema: true
