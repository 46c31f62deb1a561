CREATE TABLE account (id int PRIMARY KEY, name varchar(20), cents int);;
CREATE TABLE ledger (entry int);;
CREATE TABLE audited (id int PRIMARY KEY, cents int);;
CREATE SEQUENCE ids;;
INSERT INTO account VALUES (1, 'Ada', 0), (2, 'Bo', 0);;
CREATE ALIAS pay FOR 'io.nebis.writes.H2WritesTest.pay';;
CREATE ALIAS rate FOR 'java.lang.Math.abs(int)';;
