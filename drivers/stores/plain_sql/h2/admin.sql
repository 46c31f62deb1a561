-- SPDX-License-Identifier: Apache-2.0
-- The tables for search, statistics and the audit log. Apply this after schema.sql.

CREATE TABLE IF NOT EXISTS idempotent_search (
    id          BIGINT    GENERATED ALWAYS AS IDENTITY,
    id_tag      BIGINT,
    key_tag     BIGINT,
    request_tag BIGINT,
    expire_time BIGINT    NOT NULL,
    trace_id    VARBINARY NOT NULL,
    PRIMARY KEY (expire_time, id)
);
CREATE INDEX IF NOT EXISTS idempotent_search_id ON idempotent_search (id_tag);
CREATE INDEX IF NOT EXISTS idempotent_search_key ON idempotent_search (key_tag);
CREATE INDEX IF NOT EXISTS idempotent_search_request ON idempotent_search (request_tag);

CREATE TABLE IF NOT EXISTS idempotent_note (
    topic       VARCHAR   NOT NULL,
    name        VARCHAR   NOT NULL,
    expire_time BIGINT    NOT NULL,
    body        VARCHAR   NOT NULL,
    PRIMARY KEY (topic, name)
);
CREATE INDEX IF NOT EXISTS idempotent_note_expire ON idempotent_note (expire_time);

CREATE TABLE IF NOT EXISTS idempotent_audit (
    id          VARCHAR   NOT NULL PRIMARY KEY,
    create_time BIGINT    NOT NULL,
    actor       VARCHAR   NOT NULL,
    source      VARCHAR   NOT NULL,
    action      VARCHAR   NOT NULL,
    operation   VARCHAR   NOT NULL,
    record_id   VARCHAR   NOT NULL,
    version     BIGINT    NOT NULL,
    reason      VARCHAR   NOT NULL,
    result      VARCHAR   NOT NULL,
    detail      VARCHAR   NOT NULL
);
CREATE INDEX IF NOT EXISTS idempotent_audit_record ON idempotent_audit (record_id, id);

MERGE INTO idempotent_meta (name, `value`) KEY (name) VALUES ('admin', 1);

CREATE INDEX IF NOT EXISTS `idempotent_record_listing` ON `idempotent_record` (biz_type, status, create_time, trace_id);
