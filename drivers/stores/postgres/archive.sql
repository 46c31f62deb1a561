-- SPDX-License-Identifier: Apache-2.0
-- What clean-up moves, where `archive` is switched on. The same key may be here several times, once for each time that it was new.
-- Not a partition of the record table: a unique key of a partitioned table would have to hold the column it is parted by, and
-- then trace_id alone would be unique no more.

CREATE TABLE IF NOT EXISTS "idempotent_record_archive" (
    trace_id          bytea    NOT NULL,
    biz_type          text     NOT NULL,
    status            smallint NOT NULL,
    version           bigint   NOT NULL,
    owner             bytea    NOT NULL,
    attempts          bigint   NOT NULL,
    request_hash      bytea    NOT NULL,
    lease_expire_time bigint   NOT NULL,
    expire_time       bigint   NOT NULL,  -- end of retention; the archive's own is told from it
    create_time       bigint   NOT NULL,
    update_time       bigint   NOT NULL,
    instance          text     NOT NULL,
    outcome_ref       text     NOT NULL,
    request_body      bytea,
    response_body     bytea,
    PRIMARY KEY (trace_id, version),
    UNIQUE (expire_time, trace_id, version)  -- those whose time in the archive is over
);
