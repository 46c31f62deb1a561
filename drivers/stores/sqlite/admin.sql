-- SPDX-License-Identifier: Apache-2.0
-- The tables behind `nebis records`, `nebis stats` and the dashboard. All record tables of a file share them, and no request
-- depends on them. Apply this after schema.sql. All times are milliseconds since 1970 UTC.

-- Leads from hashes of a record's id, key and request id to the record.
CREATE TABLE IF NOT EXISTS idempotent_search (
    trace_id    BLOB    NOT NULL,
    id_tag      INTEGER,
    key_tag     INTEGER,
    request_tag INTEGER,
    expire_time INTEGER NOT NULL
) STRICT;
CREATE INDEX IF NOT EXISTS idempotent_search_id ON idempotent_search (id_tag) WHERE id_tag IS NOT NULL;
CREATE INDEX IF NOT EXISTS idempotent_search_key ON idempotent_search (key_tag) WHERE key_tag IS NOT NULL;
CREATE INDEX IF NOT EXISTS idempotent_search_request ON idempotent_search (request_tag) WHERE request_tag IS NOT NULL;
CREATE INDEX IF NOT EXISTS idempotent_search_expire ON idempotent_search (expire_time);

-- JSON documents that instances share: summaries, descriptions of operations, and causes of unknown outcomes.
CREATE TABLE IF NOT EXISTS idempotent_note (
    topic       TEXT    NOT NULL,
    name        TEXT    NOT NULL,
    expire_time INTEGER NOT NULL,
    body        TEXT    NOT NULL,
    PRIMARY KEY (topic, name)
) STRICT;
CREATE INDEX IF NOT EXISTS idempotent_note_expire ON idempotent_note (expire_time);

-- What operators did, and why. Nebis never deletes these rows.
CREATE TABLE IF NOT EXISTS idempotent_audit (
    id          TEXT    NOT NULL PRIMARY KEY,  -- sorts by time
    create_time INTEGER NOT NULL,
    actor       TEXT    NOT NULL,
    source      TEXT    NOT NULL,
    action      TEXT    NOT NULL,
    operation   TEXT    NOT NULL,
    record_id   TEXT    NOT NULL,
    version     INTEGER NOT NULL,              -- of the record, as the operator saw it
    reason      TEXT    NOT NULL,
    result      TEXT    NOT NULL,
    detail      TEXT    NOT NULL
) STRICT;
CREATE INDEX IF NOT EXISTS idempotent_audit_record ON idempotent_audit (record_id, id);

INSERT INTO idempotent_meta (name, value) VALUES ('admin', 1) ON CONFLICT (name) DO NOTHING;

-- Lists of one record table. It lacks the PROCESSING rows, so that a request pays for one insert. The sum keeps the planner
-- from choosing it for any other statement.
CREATE INDEX IF NOT EXISTS idempotent_record_listing ON idempotent_record (biz_type, status, create_time, trace_id) WHERE status + 0 <> 0;
