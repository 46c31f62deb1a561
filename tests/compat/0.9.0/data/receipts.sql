SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;
CREATE SCHEMA django;
CREATE SCHEMA express;
SET default_tablespace = '';
SET default_table_access_method = heap;
CREATE TABLE django.entry (
    name text
);
CREATE TABLE django.nebis_receipt (
    id character varying(60) NOT NULL COLLATE pg_catalog."C",
    status integer NOT NULL,
    headers text,
    body bytea,
    identity character(16),
    horizon bigint,
    previous_horizon bigint
);
CREATE TABLE express.entry (
    name text
);
CREATE TABLE express.nebis_receipt (
    id character varying(60) NOT NULL COLLATE pg_catalog."C",
    status integer NOT NULL,
    headers text,
    body bytea,
    identity character(16),
    horizon bigint,
    previous_horizon bigint
);
CREATE TABLE public.idempotent_audit (
    id text NOT NULL COLLATE pg_catalog."C",
    create_time bigint NOT NULL,
    actor text NOT NULL,
    source text NOT NULL,
    action text NOT NULL,
    operation text NOT NULL,
    record_id text NOT NULL COLLATE pg_catalog."C",
    version bigint NOT NULL,
    reason text NOT NULL,
    result text NOT NULL,
    detail text NOT NULL
);
CREATE TABLE public.idempotent_key_rule (
    operation text NOT NULL,
    digest bytea NOT NULL,
    update_time bigint NOT NULL
);
CREATE TABLE public.idempotent_meta (
    name text NOT NULL,
    value bigint NOT NULL
);
CREATE TABLE public.idempotent_note (
    topic text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    expire_time bigint NOT NULL,
    body text NOT NULL
);
CREATE TABLE public.idempotent_record (
    trace_id bytea NOT NULL,
    biz_type text NOT NULL,
    status smallint NOT NULL,
    version bigint NOT NULL,
    owner bytea NOT NULL,
    attempts bigint NOT NULL,
    request_hash bytea NOT NULL,
    lease_expire_time bigint NOT NULL,
    expire_time bigint NOT NULL,
    create_time bigint NOT NULL,
    update_time bigint NOT NULL,
    instance text DEFAULT ''::text NOT NULL,
    outcome_ref text DEFAULT ''::text NOT NULL,
    request_body bytea,
    response_body bytea
);
CREATE TABLE public.idempotent_search (
    id bigint NOT NULL,
    id_tag bigint,
    key_tag bigint,
    request_tag bigint,
    expire_time bigint NOT NULL,
    trace_id bytea NOT NULL
);
ALTER TABLE public.idempotent_search ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME public.idempotent_search_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
INSERT INTO django.entry (name) VALUES ('booked');
INSERT INTO django.entry (name) VALUES ('login');
INSERT INTO django.entry (name) VALUES ('refused');
INSERT INTO django.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('table', 0, NULL, NULL, '6d1dbc814cd421a0', 222633759, 0);
INSERT INTO django.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('1799433760-6d1dbc814cd421a0-d639f10ad57bc641e0526d90a9bd430f', 201, '[]', NULL, NULL, NULL, NULL);
INSERT INTO django.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('1799433760-6d1dbc814cd421a0-5fb6a28f35eb38c84343625faa66ccff', 422, '[["Content-Type", "application/json"], ["Idempotency-Outcome", "final"]]', '\x7b226d6f6465223a20227772697465222c202270617373776f7264223a20222a2a2a227d', NULL, NULL, NULL);
INSERT INTO django.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('1799433759-6d1dbc814cd421a0-89f817d86bcf8c4165cc0581444286e8', 201, '[["Content-Type", "application/json"], ["Idempotency-Outcome", "final"]]', '\x7b226d6f6465223a20227772697465227d', NULL, NULL, NULL);
INSERT INTO express.entry (name) VALUES ('booked');
INSERT INTO express.entry (name) VALUES ('login');
INSERT INTO express.entry (name) VALUES ('refused');
INSERT INTO express.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('table', 0, NULL, NULL, 'd03b0c42e8547ebc', 222633760, 0);
INSERT INTO express.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('1799433760-d03b0c42e8547ebc-6882c36ee1051e307837dbb2fd452648', 201, '[]', NULL, NULL, NULL, NULL);
INSERT INTO express.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('1799433760-d03b0c42e8547ebc-a82106ae092b87dfbd2b64aebd8a0d14', 201, '[["X-Powered-By","Express"],["Content-Type","application/json; charset=utf-8"],["Content-Length","16"],["ETag","W/\"10-upA2EjD2X9QwFY/t2e/CllV1YKY\""],["Idempotency-Outcome","final"]]', '\x7b226d6f6465223a227772697465227d', NULL, NULL, NULL);
INSERT INTO express.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('1799433760-d03b0c42e8547ebc-bab566534d8b296cc50108089b293855', 422, '[["X-Powered-By","Express"],["Content-Type","application/json; charset=utf-8"],["Content-Length","41"],["ETag","W/\"29-2hPjpabq9ADBren9zoFriZNT6T0\""],["Idempotency-Outcome","final"]]', '\x7b226d6f6465223a227772697465222c2270617373776f7264223a222a2a2a227d', NULL, NULL, NULL);
INSERT INTO public.idempotent_key_rule (operation, digest, update_time) VALUES ('#shard idempotent_record', '\x30206f662031', 1799433759320);
INSERT INTO public.idempotent_key_rule (operation, digest, update_time) VALUES ('#id idempotent_record', '\x6663376662336637643437383038383535386138656435363865396634633231', 1799433759322);
INSERT INTO public.idempotent_key_rule (operation, digest, update_time) VALUES ('django@harbour', '\x393138616137313065376566656336643930626430346435666436343462353966663537373933383634353564316234333039616331623438663337613461372f33', 1799433759347);
INSERT INTO public.idempotent_key_rule (operation, digest, update_time) VALUES ('express@harbour', '\x393138616137313065376566656336643930626430346435666436343462353966663537373933383634353564316234333039616331623438663337613461372f33', 1799433759358);
INSERT INTO public.idempotent_meta (name, value) VALUES ('schema', 1);
INSERT INTO public.idempotent_meta (name, value) VALUES ('idempotent_record/schema', 1);
INSERT INTO public.idempotent_meta (name, value) VALUES ('idempotent_record/schema/1', 6112182486700846634);
INSERT INTO public.idempotent_meta (name, value) VALUES ('admin', 1);
INSERT INTO public.idempotent_note (topic, name, expire_time, body) VALUES ('place', 'django@harbour|fc7fb3f7d478088558a8ed568e9f4c21', 1862505759352, '{"service":"harbour","data_source":"pg","table":"idempotent_record","table_id":"fc7fb3f7d478088558a8ed568e9f4c21","served_by":"the upstream 127.0.0.1:34313","time":1799433759327,"applications":[]}');
INSERT INTO public.idempotent_note (topic, name, expire_time, body) VALUES ('place', 'express@harbour|fc7fb3f7d478088558a8ed568e9f4c21', 1862505759362, '{"service":"harbour","data_source":"pg","table":"idempotent_record","table_id":"fc7fb3f7d478088558a8ed568e9f4c21","served_by":"the upstream 127.0.0.1:39489","time":1799433759353,"applications":[]}');
INSERT INTO public.idempotent_note (topic, name, expire_time, body) VALUES ('routes.b71ef1e3', 'harbour|ae074836f7f2bfb679caacd2074e93e81822e61cda3a6308536b682592e2ee66', 1862505759362, '{"routes":"django\u0009protects\u0009\u0009POST PATCH\u0009/django\nexpress\u0009protects\u0009\u0009POST PATCH\u0009/express\n","time":1799433759301,"installations":["b6592dcbc95c0215"],"moves":[]}');
INSERT INTO public.idempotent_note (topic, name, expire_time, body) VALUES ('operation.b71ef1e3', 'django@harbour', 1838745760296, '{"key_rule":"header Idempotency-Key, per caller","mode":"execute","enforcement":"enforce","on_unknown":"ask","retention":31536000000,"resolver":true,"tables":["pg/idempotent_record"],"warnings":["could not check whether maria/idempotent_record has earlier records of this operation, whose retries would run again: MySQL cannot be reached: Can''t connect to server on ''127.0.0.1'' (111) (check that the server is running and that `address` is correct)"],"lease":10000,"lock":"","local_cache":0,"max_response_bytes":1048576,"sealed":false,"keys":"6cdbfc323835b2ad","old_keys_before":0,"old_keys_ended":true,"content_keys":false}');
INSERT INTO public.idempotent_note (topic, name, expire_time, body) VALUES ('operation.b71ef1e3', 'express@harbour', 1838745760296, '{"key_rule":"header Idempotency-Key, per caller","mode":"execute","enforcement":"enforce","on_unknown":"ask","retention":31536000000,"resolver":true,"tables":["pg/idempotent_record"],"warnings":["could not check whether maria/idempotent_record has earlier records of this operation, whose retries would run again: MySQL cannot be reached: Can''t connect to server on ''127.0.0.1'' (111) (check that the server is running and that `address` is correct)"],"lease":10000,"lock":"","local_cache":0,"max_response_bytes":1048576,"sealed":false,"keys":"6cdbfc323835b2ad","old_keys_before":0,"old_keys_ended":true,"content_keys":false}');
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c646a616e676f40686172626f75727c626f6f6b6564', 'django@harbour', 0, 1799433759438786, '\x98bae4df4c747600525da0889978322e', 1, '\x041f274b5de8d08f3f55d2e29cc68810ca9e681e6c214244361b04d5423902a4e1', 1799433769438, 1830969759438, 1799433759438, 1799433759438, 'compat-0-9-0', '', '\x6e65626973313a31663237346235646538643038663366096d6574686f643d504f535409706174683d2f646a616e676f0973656e6465723d4e656269732d53656e6465723a733d36303364663537326561613636353439383962333064613836656339623765350973656e6465723d4e656269732d53656e6465723a6830373238582d466f727761726465642d466f722c75336263617072696e636970616c2c096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739393433333735392d366431646263383134636434323161302d383966383137643836626366386334313635636330353831343434323836653809666f727761726465643d7461726765743a313664363566666565653966653861630a', NULL);
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c646a616e676f40686172626f75727c6c6f67696e', 'django@harbour', 0, 1799433760513403, '\x502f4383a4a43a521fbbdff91e912770', 1, '\x04c6bbcc2a102a9a8248153438d002eab69e681e6c214244361b04d5423902a4e1', 1799433770513, 1830969760513, 1799433760513, 1799433760513, 'compat-0-9-0', '', '\x6e65626973313a63366262636332613130326139613832096d6574686f643d504f535409706174683d2f646a616e676f0973656e6465723d4e656269732d53656e6465723a733d36303364663537326561613636353439383962333064613836656339623765350973656e6465723d4e656269732d53656e6465723a6830373238582d466f727761726465642d466f722c75336263617072696e636970616c2c096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739393433333736302d366431646263383134636434323161302d643633396631306164353762633634316530353236643930613962643433306609666f727761726465643d7461726765743a313664363566666565653966653861630a', NULL);
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c646a616e676f40686172626f75727c72656675736564', 'django@harbour', 0, 1799433760564163, '\x0841ca21a0967df200f1c4c5681f2344', 1, '\x04b63177c48813d1979dd9191fc0b921859e681e6c214244361b04d5423902a4e1', 1799433770564, 1830969760564, 1799433760564, 1799433760564, 'compat-0-9-0', '', '\x6e65626973313a62363331373763343838313364313937096d6574686f643d504f535409706174683d2f646a616e676f0973656e6465723d4e656269732d53656e6465723a733d36303364663537326561613636353439383962333064613836656339623765350973656e6465723d4e656269732d53656e6465723a6830373238582d466f727761726465642d466f722c75336263617072696e636970616c2c096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739393433333736302d366431646263383134636434323161302d356662366132386633356562333863383433343336323566616136366363666609666f727761726465643d7461726765743a313664363566666565653966653861630a', NULL);
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c6578707265737340686172626f75727c626f6f6b6564', 'express@harbour', 0, 1799433760656384, '\xe8b0c8ef8381f40eae4251a6dc939729', 1, '\x042bf09d9bdfd8e57117c8ead1bf8dc15b9e681e6c214244361b04d5423902a4e1', 1799433770656, 1830969760656, 1799433760656, 1799433760656, 'compat-0-9-0', '', '\x6e65626973313a32626630396439626466643865353731096d6574686f643d504f535409706174683d2f657870726573730973656e6465723d4e656269732d53656e6465723a733d36303364663537326561613636353439383962333064613836656339623765350973656e6465723d4e656269732d53656e6465723a6830373238582d466f727761726465642d466f722c75336263617072696e636970616c2c096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739393433333736302d643033623063343265383534376562632d613832313036616530393262383764666264326236346165626438613064313409666f727761726465643d7461726765743a373238313738353361346366313565370a', NULL);
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c6578707265737340686172626f75727c6c6f67696e', 'express@harbour', 0, 1799433761423336, '\x28729cc2869faac7f335782b593156de', 1, '\x04ea39ca4b5594beb00ca53c9b96c006bb9e681e6c214244361b04d5423902a4e1', 1799433771423, 1830969761423, 1799433761423, 1799433761423, 'compat-0-9-0', '', '\x6e65626973313a65613339636134623535393462656230096d6574686f643d504f535409706174683d2f657870726573730973656e6465723d4e656269732d53656e6465723a733d36303364663537326561613636353439383962333064613836656339623765350973656e6465723d4e656269732d53656e6465723a6830373238582d466f727761726465642d466f722c75336263617072696e636970616c2c096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739393433333736302d643033623063343265383534376562632d363838326333366565313035316533303738333764626232666434353236343809666f727761726465643d7461726765743a373238313738353361346366313565370a', NULL);
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c6578707265737340686172626f75727c72656675736564', 'express@harbour', 0, 1799433761474280, '\xa01c4dab1607f08c7d590e31d946242f', 1, '\x04c81e9415491c3b389f0cffdf05edc4c69e681e6c214244361b04d5423902a4e1', 1799433771474, 1830969761474, 1799433761474, 1799433761474, 'compat-0-9-0', '', '\x6e65626973313a63383165393431353439316333623338096d6574686f643d504f535409706174683d2f657870726573730973656e6465723d4e656269732d53656e6465723a733d36303364663537326561613636353439383962333064613836656339623765350973656e6465723d4e656269732d53656e6465723a6830373238582d466f727761726465642d466f722c75336263617072696e636970616c2c096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739393433333736302d643033623063343265383534376562632d626162353636353334643862323936636335303130383038396232393338353509666f727761726465643d7461726765743a373238313738353361346366313565370a', NULL);
SELECT pg_catalog.setval('public.idempotent_search_id_seq', 1, false);
ALTER TABLE ONLY django.nebis_receipt
    ADD CONSTRAINT nebis_receipt_pkey PRIMARY KEY (id);
ALTER TABLE ONLY express.nebis_receipt
    ADD CONSTRAINT nebis_receipt_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.idempotent_audit
    ADD CONSTRAINT idempotent_audit_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.idempotent_key_rule
    ADD CONSTRAINT idempotent_key_rule_pkey PRIMARY KEY (operation);
ALTER TABLE ONLY public.idempotent_meta
    ADD CONSTRAINT idempotent_meta_pkey PRIMARY KEY (name);
ALTER TABLE ONLY public.idempotent_note
    ADD CONSTRAINT idempotent_note_pkey PRIMARY KEY (topic, name);
ALTER TABLE ONLY public.idempotent_record
    ADD CONSTRAINT idempotent_record_pkey PRIMARY KEY (trace_id);
ALTER TABLE ONLY public.idempotent_search
    ADD CONSTRAINT idempotent_search_pkey PRIMARY KEY (expire_time, id);
CREATE INDEX idempotent_audit_record ON public.idempotent_audit USING btree (record_id, id);
CREATE INDEX idempotent_note_expire ON public.idempotent_note USING btree (expire_time);
CREATE INDEX idempotent_record_expire ON public.idempotent_record USING btree (expire_time) WHERE ((status <> 0) AND (status <> 4));
CREATE INDEX idempotent_record_lease ON public.idempotent_record USING btree (lease_expire_time, status) WHERE ((status = 0) OR (status = 4));
CREATE INDEX idempotent_record_listing ON public.idempotent_record USING btree (biz_type, status, create_time, trace_id) WHERE ((status + 0) <> 0);
CREATE INDEX idempotent_search_id ON public.idempotent_search USING btree (id_tag) WHERE (id_tag IS NOT NULL);
CREATE INDEX idempotent_search_key ON public.idempotent_search USING btree (key_tag) WHERE (key_tag IS NOT NULL);
CREATE INDEX idempotent_search_request ON public.idempotent_search USING btree (request_tag) WHERE (request_tag IS NOT NULL);
