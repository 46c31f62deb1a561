-- Without unique keys, an order or a notice that is doubled shows as two rows.
CREATE TABLE IF NOT EXISTS notice_orders (order_id VARCHAR(64) NOT NULL);
CREATE TABLE IF NOT EXISTS notice_inbox (order_id VARCHAR(64) NOT NULL);
