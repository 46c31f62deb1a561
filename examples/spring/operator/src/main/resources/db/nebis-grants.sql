GRANT SELECT, INSERT, UPDATE, DELETE ON idempotent_record TO shop;
GRANT SELECT, INSERT, UPDATE, DELETE ON idempotent_search TO shop;
GRANT SELECT, INSERT, UPDATE, DELETE ON idempotent_note TO shop;
GRANT SELECT, INSERT, UPDATE ON idempotent_meta TO shop;
GRANT SELECT, INSERT, UPDATE ON idempotent_key_rule TO shop;
GRANT SELECT, INSERT, UPDATE ON idempotent_audit TO shop;
