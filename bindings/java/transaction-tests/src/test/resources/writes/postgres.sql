CREATE SCHEMA writes AUTHORIZATION app;;
CREATE EXTENSION dblink SCHEMA writes;;
-- Policies do not apply to a superuser.
SET ROLE app;;
CREATE TABLE account (id int PRIMARY KEY, name text, cents int);;
CREATE TABLE ledger (entry int);;
CREATE TABLE inbox (id int PRIMARY KEY);;
CREATE TABLE audited (id int PRIMARY KEY, cents int);;
CREATE SEQUENCE ids;;
INSERT INTO account VALUES (1, 'Ada', 0), (2, 'Bo', 0);;
INSERT INTO audited VALUES (1, 0);;
-- It writes only for a positive amount.
CREATE FUNCTION pay(amount int) RETURNS int LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO ledger SELECT amount WHERE amount > 0;
    RETURN amount;
END $$;;
CREATE FUNCTION quoted(amount int) RETURNS int STABLE LANGUAGE plpgsql AS 'BEGIN RETURN pay(amount); END';;
CREATE FUNCTION "Pay Now"(amount int) RETURNS int LANGUAGE sql RETURN pay(amount);;
CREATE FUNCTION dynamic(amount int) RETURNS int LANGUAGE plpgsql AS $$
BEGIN
    EXECUTE 'SELECT p' || 'ay($1)' USING amount;
    RETURN amount;
END $$;;
CREATE FUNCTION balance(wanted int) RETURNS int LANGUAGE plpgsql AS $$
DECLARE total numeric(9);
BEGIN
    SELECT coalesce(sum(cents), 0) INTO total FROM account WHERE id = wanted; -- no INSERT
    RETURN total;
END $$;;
CREATE FUNCTION refuse(amount int) RETURNS int LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pay(amount);
    RAISE EXCEPTION 'too low';
END $$;;
CREATE FUNCTION rate(amount int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN EXECUTE 'SELECT 1'; RETURN 1; END $$;;
CREATE FUNCTION settled(account) RETURNS int LANGUAGE sql AS 'SELECT pay(1)';;
CREATE PROCEDURE transfer(amount int) LANGUAGE sql AS 'SELECT pay(amount)';;
CREATE PROCEDURE report(wanted int) LANGUAGE sql BEGIN ATOMIC SELECT balance(wanted); END;;
CREATE VIEW paying AS SELECT id, pay(id) AS cents FROM account;;
CREATE VIEW nested AS SELECT * FROM paying;;
CREATE VIEW balances AS SELECT id, balance(id) AS cents FROM account;;
CREATE FUNCTION redirect() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pay(1); RETURN NULL; END';;
CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.name = trim(NEW.name); RETURN NEW; END';;
CREATE TRIGGER redirect BEFORE INSERT ON inbox FOR EACH ROW EXECUTE FUNCTION redirect();;
CREATE TRIGGER audit AFTER UPDATE ON audited FOR EACH ROW EXECUTE FUNCTION redirect();;
CREATE TRIGGER every_delete AFTER DELETE ON audited EXECUTE FUNCTION redirect();;
CREATE TRIGGER keep BEFORE UPDATE ON account FOR EACH ROW EXECUTE FUNCTION keep();;
CREATE TABLE ruled (id int);;
CREATE RULE elsewhere AS ON DELETE TO ruled DO INSTEAD INSERT INTO ledger VALUES (1);;
CREATE TABLE parted (id int) PARTITION BY LIST (id);;
CREATE TABLE part PARTITION OF parted DEFAULT;;
CREATE TRIGGER redirect BEFORE INSERT ON part FOR EACH ROW EXECUTE FUNCTION redirect();;
CREATE TABLE numbered (id int PRIMARY KEY, number int DEFAULT pay(1));;
INSERT INTO numbered VALUES (1, 1);;
CREATE TABLE guarded AS SELECT 1 AS id;;
ALTER TABLE guarded ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;;
CREATE POLICY logged ON guarded USING (pay(id) > 0);;
CREATE FUNCTION pay_elsewhere(link text) RETURNS text LANGUAGE sql
    AS $$ SELECT dblink_exec(link, 'INSERT INTO writes.ledger VALUES (1)') $$;;
CREATE FUNCTION fail(code text) RETURNS int LANGUAGE plpgsql AS $$
BEGIN
    PERFORM pay(1);
    RAISE EXCEPTION 'too low' USING ERRCODE = code;
END $$;;
