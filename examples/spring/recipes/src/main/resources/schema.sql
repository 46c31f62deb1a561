-- The effects have no unique business keys, so that the tests see a request that ran twice. Keep yours.
CREATE TABLE IF NOT EXISTS addresses (id CHAR(36) PRIMARY KEY, user_id VARCHAR(64) NOT NULL, street VARCHAR(200) NOT NULL);
CREATE TABLE IF NOT EXISTS products (sku VARCHAR(64) PRIMARY KEY, cents BIGINT NOT NULL, stock INT NOT NULL);
CREATE TABLE IF NOT EXISTS orders (
    id CHAR(36) PRIMARY KEY,
    user_id VARCHAR(64) NOT NULL,
    sku VARCHAR(64) NOT NULL,
    cents BIGINT NOT NULL,
    refunded BIGINT NOT NULL DEFAULT 0,
    status VARCHAR(16) NOT NULL DEFAULT 'NEW',
    payment_id VARCHAR(64)
);
CREATE TABLE IF NOT EXISTS provider_calls (provider_key VARCHAR(255) NOT NULL, payment_id VARCHAR(64) NOT NULL);
CREATE TABLE IF NOT EXISTS top_ups (id CHAR(36) PRIMARY KEY, user_id VARCHAR(64) NOT NULL, cents BIGINT NOT NULL);
CREATE TABLE IF NOT EXISTS accounts (
    user_id VARCHAR(64) PRIMARY KEY,
    cents BIGINT NOT NULL DEFAULT 0,
    points BIGINT NOT NULL DEFAULT 0
);
