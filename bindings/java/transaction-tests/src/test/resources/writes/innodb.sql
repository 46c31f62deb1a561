CREATE TABLE account (id int PRIMARY KEY, name text, cents int);;
CREATE TABLE ledger (entry int);;
CREATE TABLE journal (entry int) ENGINE = MyISAM;;
CREATE TABLE inbox (id int PRIMARY KEY);;
CREATE TABLE audited (id int PRIMARY KEY, cents int);;
/*M! CREATE SEQUENCE ids */;;
INSERT INTO account VALUES (1, 'Ada', 0), (2, 'Bo', 0);;
INSERT INTO audited VALUES (1, 0);;
INSERT INTO inbox VALUES (1);;
-- It writes only for a positive amount.
CREATE FUNCTION pay(amount int) RETURNS int DETERMINISTIC BEGIN
    INSERT INTO ledger SELECT amount FROM dual WHERE amount > 0;
    RETURN amount;
END;;
CREATE FUNCTION quoted(amount int) RETURNS int READS SQL DATA RETURN pay(amount);;
CREATE FUNCTION `Pay Now`(amount int) RETURNS int DETERMINISTIC RETURN pay(amount);;
CREATE FUNCTION balance(wanted int) RETURNS int DETERMINISTIC BEGIN
    DECLARE total decimal(9);
    SELECT coalesce(sum(cents), 0) INTO total FROM account WHERE id = wanted; # no INSERT
    RETURN total;
END;;
CREATE FUNCTION refuse(amount int) RETURNS int DETERMINISTIC BEGIN
    DO pay(amount);
    SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'too low';
    RETURN 0;
END;;
CREATE FUNCTION rate(amount int) RETURNS int DETERMINISTIC RETURN pay(0);;
CREATE PROCEDURE transfer(amount int) DO pay(amount);;
CREATE PROCEDURE report(wanted int) DO balance(wanted);;
CREATE VIEW paying AS SELECT id, pay(id) AS cents FROM account;;
CREATE VIEW nested AS SELECT * FROM paying;;
CREATE VIEW balances AS SELECT id, balance(id) AS cents FROM account;;
CREATE TRIGGER redirect BEFORE INSERT ON inbox FOR EACH ROW INSERT INTO ledger VALUES (1);;
CREATE TRIGGER audit BEFORE UPDATE ON audited FOR EACH ROW INSERT INTO ledger VALUES (1);;
CREATE PROCEDURE commits() BEGIN START TRANSACTION; INSERT INTO ledger VALUES (1); COMMIT; END;;
CREATE PROCEDURE delegates() CALL commits();;
CREATE PROCEDURE commits_by_ddl() BEGIN DO pay(1); DROP TABLE IF EXISTS missing; END;;
CREATE PROCEDURE commits_and_fails() BEGIN CALL commits(); SIGNAL SQLSTATE '45000'; END;;
CREATE PROCEDURE rolls_back() BEGIN DECLARE EXIT HANDLER FOR SQLEXCEPTION ROLLBACK; SIGNAL SQLSTATE '45000'; END;;
CREATE PROCEDURE rolls_back_its_own() BEGIN START TRANSACTION; DO pay(1); ROLLBACK; END;;
CREATE PROCEDURE could_commit(INOUT amount int) BEGIN
    DECLARE CONTINUE HANDLER FOR SQLEXCEPTION SET @refused = 1;
    DROP TEMPORARY TABLE IF EXISTS notes;
    CREATE TEMPORARY TABLE notes (id int);
    INSERT INTO account (id) VALUES (1);
    IF amount > 100 THEN COMMIT; END IF;
    SET amount = 7;
    INSERT INTO ledger VALUES (1), (1);
END;;
CREATE FUNCTION own_state() RETURNS int DETERMINISTIC BEGIN DO pay(1); SIGNAL SQLSTATE 'U0001'; RETURN 0; END;;
CREATE USER caller@'127.0.0.1' IDENTIFIED BY 'caller-secret';;
GRANT SELECT, INSERT, UPDATE, DELETE, EXECUTE ON writes.* TO caller@'127.0.0.1';;
