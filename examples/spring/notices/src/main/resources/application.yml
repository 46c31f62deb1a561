spring:
  sql.init.mode: always
  # [modulith]
  modulith.events:
    jdbc.schema-initialization.enabled: true
    republish-outstanding-events-on-restart: true
  # [/modulith]

nebis:
  idempotent:
    defaults: "0.7"
    failure-expression: none
    datasources.primary.create-schema: true
