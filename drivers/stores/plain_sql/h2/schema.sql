-- SPDX-License-Identifier: Apache-2.0
-- H2 schema, version 1. The columns are those of PostgreSQL's schema.sql, which explains them.

CREATE TABLE IF NOT EXISTS `idempotent_record` (
    trace_id          VARBINARY NOT NULL,
    biz_type          VARCHAR   NOT NULL,
    status            SMALLINT  NOT NULL,
    version           BIGINT    NOT NULL,
    owner             VARBINARY NOT NULL,
    attempts          BIGINT    NOT NULL,
    request_hash      VARBINARY NOT NULL,
    lease_expire_time BIGINT    NOT NULL,
    expire_time       BIGINT    NOT NULL,
    create_time       BIGINT    NOT NULL,
    update_time       BIGINT    NOT NULL,
    instance          VARCHAR   NOT NULL DEFAULT '',
    outcome_ref       VARCHAR   NOT NULL DEFAULT '',
    request_body      VARBINARY,
    response_body     VARBINARY,
    PRIMARY KEY (trace_id),
    UNIQUE (status, lease_expire_time, trace_id),
    UNIQUE (status, expire_time, trace_id)
);

CREATE TABLE IF NOT EXISTS idempotent_key_rule (
    operation   VARCHAR   NOT NULL PRIMARY KEY,
    digest      VARBINARY NOT NULL,
    update_time BIGINT    NOT NULL
);

CREATE TABLE IF NOT EXISTS idempotent_meta (
    name    VARCHAR   NOT NULL PRIMARY KEY,
    `value` BIGINT    NOT NULL
);
MERGE INTO idempotent_meta (name, `value`) KEY (name) VALUES ('schema', 1), ('idempotent_record/schema', 1),
    ('idempotent_record/schema/1', 5528413523984551674);
