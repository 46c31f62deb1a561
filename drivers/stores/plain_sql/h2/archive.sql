-- SPDX-License-Identifier: Apache-2.0
-- With `archive: true`, clean-up moves expired records here.

CREATE TABLE IF NOT EXISTS `idempotent_record_archive` (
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
    instance          VARCHAR   NOT NULL,
    outcome_ref       VARCHAR   NOT NULL,
    request_body      VARBINARY,
    response_body     VARBINARY,
    PRIMARY KEY (trace_id, version),
    UNIQUE (expire_time, trace_id, version)
);
