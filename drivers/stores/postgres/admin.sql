-- SPDX-License-Identifier: Apache-2.0
-- The tables behind `nebis records`, `nebis stats` and the dashboard. All record tables of a database share them, and no request
-- depends on them. Apply this after schema.sql. All times are milliseconds since 1970 UTC.

-- Leads from hashes of a record's id, key and request id to the record.
CREATE TABLE IF NOT EXISTS idempotent_search (
    id          bigint GENERATED ALWAYS AS IDENTITY,
    id_tag      bigint,
    key_tag     bigint,
    request_tag bigint,
    expire_time bigint NOT NULL,
    trace_id    bytea  NOT NULL,
    PRIMARY KEY (expire_time, id)  -- logical replication needs a key, and clean-up an index
);
CREATE INDEX IF NOT EXISTS idempotent_search_id ON idempotent_search (id_tag) WHERE id_tag IS NOT NULL;
CREATE INDEX IF NOT EXISTS idempotent_search_key ON idempotent_search (key_tag) WHERE key_tag IS NOT NULL;
CREATE INDEX IF NOT EXISTS idempotent_search_request ON idempotent_search (request_tag) WHERE request_tag IS NOT NULL;

-- JSON documents that instances share: summaries, descriptions of operations, and causes of unknown outcomes.
CREATE TABLE IF NOT EXISTS idempotent_note (
    topic       text COLLATE "C" NOT NULL,
    name        text COLLATE "C" NOT NULL,
    expire_time bigint           NOT NULL,
    body        text             NOT NULL,
    PRIMARY KEY (topic, name)
);
CREATE INDEX IF NOT EXISTS idempotent_note_expire ON idempotent_note (expire_time);

-- What operators did, and why. Nebis never deletes these rows.
CREATE TABLE IF NOT EXISTS idempotent_audit (
    id          text COLLATE "C" NOT NULL PRIMARY KEY,  -- sorts by time
    create_time bigint           NOT NULL,
    actor       text             NOT NULL,
    source      text             NOT NULL,
    action      text             NOT NULL,
    operation   text             NOT NULL,
    record_id   text COLLATE "C" NOT NULL,
    version     bigint           NOT NULL,              -- of the record, as the operator saw it
    reason      text             NOT NULL,
    result      text             NOT NULL,
    detail      text             NOT NULL
);
CREATE INDEX IF NOT EXISTS idempotent_audit_record ON idempotent_audit (record_id, id);

INSERT INTO idempotent_meta (name, value) VALUES ('admin', 1) ON CONFLICT (name) DO NOTHING;

-- Lists of one record table. An archive gets the same index under the name <table>_arclist. It lacks the PROCESSING rows, so that
-- a request pays for one insert. The sum keeps the planner from choosing it for any other statement. On a table in use, add CONCURRENTLY.
CREATE INDEX IF NOT EXISTS "idempotent_record_listing" ON "idempotent_record" (biz_type, status, create_time, trace_id) WHERE status + 0 <> 0;
