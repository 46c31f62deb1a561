-- SPDX-License-Identifier: Apache-2.0
-- The tables behind `nebis records`, `nebis stats` and the dashboard. All record tables of a database share them, and no request
-- depends on them. Apply this after schema.sql. All times are milliseconds since 1970 UTC.

-- Leads from hashes of a record's id, key and request id to the record.
CREATE TABLE IF NOT EXISTS idempotent_search (
    id          BIGINT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY,
    trace_id    VARBINARY(255)  NOT NULL,
    id_tag      BIGINT,
    key_tag     BIGINT,
    request_tag BIGINT,
    expire_time BIGINT          NOT NULL,
    KEY idx_id (id_tag),
    KEY idx_key (key_tag),
    KEY idx_request (request_tag),
    KEY idx_expire (expire_time)
) ENGINE = InnoDB DEFAULT CHARACTER SET = utf8mb4 COLLATE = utf8mb4_bin;

-- JSON documents that instances share: summaries, descriptions of operations, and causes of unknown outcomes.
CREATE TABLE IF NOT EXISTS idempotent_note (
    topic       VARBINARY(32)  NOT NULL,
    name        VARBINARY(191) NOT NULL,  -- binary, because a collation ignores trailing spaces
    expire_time BIGINT         NOT NULL,
    body        MEDIUMTEXT     NOT NULL,
    PRIMARY KEY (topic, name),
    KEY idx_expire (expire_time)
) ENGINE = InnoDB DEFAULT CHARACTER SET = utf8mb4 COLLATE = utf8mb4_bin;

-- What operators did, and why. Nebis never deletes these rows.
CREATE TABLE IF NOT EXISTS idempotent_audit (
    id          VARCHAR(32)  NOT NULL PRIMARY KEY,  -- sorts by time
    create_time BIGINT       NOT NULL,
    actor       VARCHAR(255) NOT NULL,
    source      VARCHAR(255) NOT NULL,
    action      VARCHAR(32)  NOT NULL,
    operation   VARCHAR(255) NOT NULL,
    record_id   VARCHAR(16)  NOT NULL,
    version     BIGINT       NOT NULL,              -- of the record, as the operator saw it
    reason      TEXT         NOT NULL,
    result      VARCHAR(32)  NOT NULL,
    detail      TEXT         NOT NULL,
    KEY idx_record (record_id, id)
) ENGINE = InnoDB DEFAULT CHARACTER SET = utf8mb4 COLLATE = utf8mb4_bin;

INSERT IGNORE INTO idempotent_meta (name, value) VALUES ('admin', 1);

-- Lists of one record table. An archive gets the same index.
ALTER TABLE `idempotent_record` ADD KEY idx_listing (biz_type, status, create_time, trace_id), ALGORITHM=INPLACE, LOCK=NONE;
