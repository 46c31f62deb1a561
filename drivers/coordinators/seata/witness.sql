-- For MySQL, MariaDB and PostgreSQL. Create it beside Seata's undo_log.
CREATE TABLE IF NOT EXISTS nebis_witness (xid VARCHAR(128) PRIMARY KEY);
