-- Run this as an administrator before the service starts: Seata's client needs undo_log at once.
CREATE DATABASE stock;
GRANT SELECT, INSERT, UPDATE, DELETE ON stock.* TO app;

CREATE TABLE app.orders (id CHAR(36) PRIMARY KEY, cart VARCHAR(64) NOT NULL, xid VARCHAR(128) NOT NULL, KEY (cart));
CREATE TABLE app.nebis_witness (xid VARCHAR(128) PRIMARY KEY);
CREATE TABLE app.undo_log (
    branch_id     BIGINT       NOT NULL,
    xid           VARCHAR(128) NOT NULL,
    context       VARCHAR(128) NOT NULL,
    rollback_info LONGBLOB     NOT NULL,
    log_status    INT          NOT NULL,
    log_created   DATETIME(6)  NOT NULL,
    log_modified  DATETIME(6)  NOT NULL,
    UNIQUE KEY (xid, branch_id)
);

CREATE TABLE stock.undo_log LIKE app.undo_log;
CREATE TABLE stock.products (id INT PRIMARY KEY, stock INT NOT NULL);
-- Product 0 is sold out.
INSERT INTO stock.products SELECT seq, IF(seq = 0, 0, 100000) FROM stock.seq_0_to_100;
