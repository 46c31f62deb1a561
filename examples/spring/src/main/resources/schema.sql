-- No table has a unique business key, so a request that ran twice shows as two rows.
CREATE TABLE IF NOT EXISTS users (
    id BIGINT PRIMARY KEY
);
CREATE TABLE IF NOT EXISTS products (
    sku   VARCHAR(32) PRIMARY KEY,
    cents BIGINT NOT NULL,
    stock BIGINT NOT NULL
);
CREATE TABLE IF NOT EXISTS orders (
    id       BIGINT AUTO_INCREMENT PRIMARY KEY,
    user_id  BIGINT NOT NULL REFERENCES users (id),
    sku      VARCHAR(32) NOT NULL,
    quantity INT NOT NULL,
    cents    BIGINT NOT NULL,
    note     VARCHAR(100) NOT NULL,
    request_key VARCHAR(255) NOT NULL
);
CREATE TABLE IF NOT EXISTS payments (
    id       BIGINT AUTO_INCREMENT PRIMARY KEY,
    order_id BIGINT NOT NULL,
    cents    BIGINT NOT NULL,
    request_key VARCHAR(255) NOT NULL
);
CREATE INDEX IF NOT EXISTS orders_by_key ON orders (request_key);
CREATE INDEX IF NOT EXISTS payments_by_key ON payments (request_key);
INSERT IGNORE INTO users VALUES (1), (2), (3);
INSERT IGNORE INTO products VALUES ('tea', 450, 1000000), ('teapot', 2900, 0);
