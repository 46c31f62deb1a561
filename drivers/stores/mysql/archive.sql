-- SPDX-License-Identifier: Apache-2.0
-- What clean-up moves, where `archive` is switched on. The same key may be here several times, once for each time that it was new.
-- Not a partition of the record table: every unique key of a partitioned table must hold the column it is parted by, and then
-- trace_id alone would be unique no more.

CREATE TABLE IF NOT EXISTS `idempotent_record_archive` (
    trace_id          VARBINARY(255)  NOT NULL,
    biz_type          VARCHAR(255)    NOT NULL,
    status            TINYINT         NOT NULL,
    version           BIGINT          NOT NULL,
    owner             BINARY(16)      NOT NULL,
    attempts          BIGINT          NOT NULL,
    request_hash      VARBINARY(33)   NOT NULL,
    lease_expire_time BIGINT          NOT NULL,
    expire_time       BIGINT          NOT NULL,  -- end of retention; the archive's own is told from it
    create_time       BIGINT          NOT NULL,
    update_time       BIGINT          NOT NULL,
    instance          VARCHAR(255)    NOT NULL,
    outcome_ref       VARCHAR(512)    NOT NULL,
    request_body      LONGBLOB,
    response_body     LONGBLOB,
    PRIMARY KEY (trace_id, version),
    KEY idx_expire (expire_time)                 -- those whose time in the archive is over
) ENGINE = InnoDB DEFAULT CHARACTER SET = utf8mb4 COLLATE = utf8mb4_bin;
