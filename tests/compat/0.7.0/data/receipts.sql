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
CREATE SCHEMA pools;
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
CREATE TABLE pools.entry (
    name text
);
CREATE TABLE pools.nebis_receipt (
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
INSERT INTO django.entry (name) VALUES ('booked-after-commit');
INSERT INTO django.entry (name) VALUES ('limited-after-commit');
INSERT INTO django.entry (name) VALUES ('killed-after-commit');
INSERT INTO django.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('table', 0, NULL, NULL, '58f0dd2883d6c830', 222171348, 0);
INSERT INTO django.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('1798971348-58f0dd2883d6c830-76c0eda016873c435f8d08a67d8c4135', 0, '5860d324da6ea7fb', NULL, NULL, NULL, NULL);
INSERT INTO django.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('1798971348-58f0dd2883d6c830-5da042a0e5e2a371c8d03d652c1cbf19', 201, '[["Content-Type", "application/json"], ["Idempotency-Outcome", "final"]]', '\x7b226d6f6465223a20227772697465227d', NULL, NULL, NULL);
INSERT INTO django.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('1798971348-58f0dd2883d6c830-56125dd754d0a0a7f51db45ac5952206', 429, '[["Content-Type", "application/json"], ["Idempotency-Outcome", "final"]]', '\x7b226d6f6465223a20227772697465227d', NULL, NULL, NULL);
INSERT INTO django.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('1798971348-58f0dd2883d6c830-2e1e5f80c5fbdaf7df240310a85afcc3', 429, '[["Content-Type", "text/html; charset=utf-8"], ["Nebis-Receipt-Writes", "none"]]', '\x', NULL, NULL, NULL);
INSERT INTO express.entry (name) VALUES ('booked-after-commit');
INSERT INTO express.entry (name) VALUES ('limited-after-commit');
INSERT INTO express.entry (name) VALUES ('killed-after-commit');
INSERT INTO express.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('table', 0, NULL, NULL, 'f036f4e8ba6b5687', 222171348, 0);
INSERT INTO express.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('1798971348-f036f4e8ba6b5687-22beb244a1e53bda0fbb3f964dc4f05a', 0, '999810c9d2343072', NULL, NULL, NULL, NULL);
INSERT INTO express.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('1798971348-f036f4e8ba6b5687-7edfd12e3de0c65ceec356f440f7af3b', 429, '[["X-Powered-By","Express"],["Nebis-Receipt-Writes","none"]]', '\x', NULL, NULL, NULL);
INSERT INTO express.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('1798971348-f036f4e8ba6b5687-d750937b764cde09e0559cacd3aebb2b', 201, '[["X-Powered-By","Express"],["Content-Type","application/json; charset=utf-8"],["Content-Length","16"],["ETag","W/\"10-upA2EjD2X9QwFY/t2e/CllV1YKY\""],["Idempotency-Outcome","final"]]', '\x7b226d6f6465223a227772697465227d', NULL, NULL, NULL);
INSERT INTO express.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('1798971348-f036f4e8ba6b5687-ddaf8fc0d86c00b22a2950d57c89250b', 429, '[["X-Powered-By","Express"],["Content-Type","application/json; charset=utf-8"],["Content-Length","16"],["ETag","W/\"10-upA2EjD2X9QwFY/t2e/CllV1YKY\""],["Idempotency-Outcome","final"]]', '\x7b226d6f6465223a227772697465227d', NULL, NULL, NULL);
INSERT INTO pools.entry (name) VALUES ('killed-after-commit');
INSERT INTO pools.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('table', 0, NULL, NULL, 'f55469952b372bfc', 222171349, 0);
INSERT INTO pools.nebis_receipt (id, status, headers, body, identity, horizon, previous_horizon) VALUES ('1798971349-f55469952b372bfc+7a8db9ea1bca6ad3dc168b320ec4430e', 0, NULL, NULL, NULL, NULL, NULL);
INSERT INTO public.idempotent_key_rule (operation, digest, update_time) VALUES ('#shard idempotent_record', '\x30206f662031', 1798971348433);
INSERT INTO public.idempotent_key_rule (operation, digest, update_time) VALUES ('#id idempotent_record', '\x6366626230366433316233393837363931653432633231313766326364613161', 1798971348436);
INSERT INTO public.idempotent_key_rule (operation, digest, update_time) VALUES ('django@travel', '\x393138616137313065376566656336643930626430346435666436343462353966663537373933383634353564316234333039616331623438663337613461372f33', 1798971348460);
INSERT INTO public.idempotent_key_rule (operation, digest, update_time) VALUES ('express@travel', '\x393138616137313065376566656336643930626430346435666436343462353966663537373933383634353564316234333039616331623438663337613461372f33', 1798971348496);
INSERT INTO public.idempotent_key_rule (operation, digest, update_time) VALUES ('pools@travel', '\x393138616137313065376566656336643930626430346435666436343462353966663537373933383634353564316234333039616331623438663337613461372f33', 1798971348512);
INSERT INTO public.idempotent_meta (name, value) VALUES ('schema', 1);
INSERT INTO public.idempotent_meta (name, value) VALUES ('idempotent_record/schema', 1);
INSERT INTO public.idempotent_meta (name, value) VALUES ('idempotent_record/schema/1', 6112182486700846634);
INSERT INTO public.idempotent_meta (name, value) VALUES ('admin', 1);
INSERT INTO public.idempotent_note (topic, name, expire_time, body) VALUES ('place', 'django@travel|cfbb06d31b3987691e42c2117f2cda1a', 1862043348493, '{"service":"travel","data_source":"pg","table":"idempotent_record","table_id":"cfbb06d31b3987691e42c2117f2cda1a","served_by":"the upstream 127.0.0.1:39697","time":1798971348444}');
INSERT INTO public.idempotent_note (topic, name, expire_time, body) VALUES ('place', 'express@travel|cfbb06d31b3987691e42c2117f2cda1a', 1862043348507, '{"service":"travel","data_source":"pg","table":"idempotent_record","table_id":"cfbb06d31b3987691e42c2117f2cda1a","served_by":"the upstream 127.0.0.1:39277","time":1798971348494}');
INSERT INTO public.idempotent_note (topic, name, expire_time, body) VALUES ('place', 'pools@travel|cfbb06d31b3987691e42c2117f2cda1a', 1862043348525, '{"service":"travel","data_source":"pg","table":"idempotent_record","table_id":"cfbb06d31b3987691e42c2117f2cda1a","served_by":"the upstream 127.0.0.1:42815","time":1798971348508}');
INSERT INTO public.idempotent_note (topic, name, expire_time, body) VALUES ('routes.b71ef1e3', 'travel|57e32905c6ef5c95f14036a2f403f1c193c14a94b58938de7d09b36e108b1e9b', 1862043348525, '{"routes":"django\u0009protects\u0009\u0009POST PATCH\u0009/django\nexpress\u0009protects\u0009\u0009POST PATCH\u0009/express\npools\u0009protects\u0009\u0009POST PATCH\u0009/pools\n","time":1798971348402,"installations":["9d2170a3b6b6bf8d"],"moves":[]}');
INSERT INTO public.idempotent_note (topic, name, expire_time, body) VALUES ('operation.b71ef1e3', 'django@travel', 1838283349400, '{"key_rule":"header Idempotency-Key, per caller","mode":"execute","enforcement":"enforce","on_unknown":"ask","retention":31536000000,"resolver":true,"tables":["pg/idempotent_record"],"warnings":["could not check whether maria/idempotent_record has earlier records of this operation, whose retries would run again: MySQL cannot be reached: Can''t connect to server on ''127.0.0.1'' (111) (check that the server is running and that `address` is correct)"],"lease":10000,"lock":"","local_cache":0,"max_response_bytes":1048576,"sealed":false}');
INSERT INTO public.idempotent_note (topic, name, expire_time, body) VALUES ('operation.b71ef1e3', 'express@travel', 1838283349400, '{"key_rule":"header Idempotency-Key, per caller","mode":"execute","enforcement":"enforce","on_unknown":"ask","retention":31536000000,"resolver":true,"tables":["pg/idempotent_record"],"warnings":["could not check whether maria/idempotent_record has earlier records of this operation, whose retries would run again: MySQL cannot be reached: Can''t connect to server on ''127.0.0.1'' (111) (check that the server is running and that `address` is correct)"],"lease":10000,"lock":"","local_cache":0,"max_response_bytes":1048576,"sealed":false}');
INSERT INTO public.idempotent_note (topic, name, expire_time, body) VALUES ('operation.b71ef1e3', 'pools@travel', 1838283349400, '{"key_rule":"header Idempotency-Key, per caller","mode":"execute","enforcement":"enforce","on_unknown":"ask","retention":31536000000,"resolver":true,"tables":["pg/idempotent_record"],"warnings":["could not check whether maria/idempotent_record has earlier records of this operation, whose retries would run again: MySQL cannot be reached: Can''t connect to server on ''127.0.0.1'' (111) (check that the server is running and that `address` is correct)"],"lease":10000,"lock":"","local_cache":0,"max_response_bytes":1048576,"sealed":false}');
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c646a616e676f4074726176656c7c626f6f6b65642d61667465722d636f6d6d6974', 'django@travel', 0, 1798971348603661, '\x099a55000a60626cb8098cb26e47d5e1', 1, '\x04d6b5c0ffc154c928ac791ff0f3ffa5de9e681e6c214244361b04d5423902a4e1', 1798971358603, 1830507348603, 1798971348603, 1798971348603, 'compat-0-7-0', '', '\x6e65626973313a64366235633066666331353463393238096d6574686f643d504f535409706174683d2f646a616e676f096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739383937313334382d353866306464323838336436633833302d356461303432613065356532613337316338643033643635326331636266313909666f727761726465643d7461726765743a313664363566666565653966653861630a', NULL);
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c646a616e676f4074726176656c7c6c696d697465642d61667465722d636f6d6d6974', 'django@travel', 0, 1798971348716184, '\xd4e08a9bfd28564f22459a0f4e9fe6a4', 1, '\x040d7b22aa8714bdb4c9ccffa85e7a7caa9e681e6c214244361b04d5423902a4e1', 1798971358716, 1830507348716, 1798971348716, 1798971348716, 'compat-0-7-0', '', '\x6e65626973313a30643762323261613837313462646234096d6574686f643d504f535409706174683d2f646a616e676f096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739383937313334382d353866306464323838336436633833302d353631323564643735346430613061376635316462343561633539353232303609666f727761726465643d7461726765743a313664363566666565653966653861630a', NULL);
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c646a616e676f4074726176656c7c6c696d697465642d6265666f72652d7772697465', 'django@travel', 0, 1798971348766810, '\xfa417dcc06fc3f940b607985f2cb7cf1', 1, '\x045fce4680678e972e2ad7d96d75218aba9e681e6c214244361b04d5423902a4e1', 1798971358766, 1830507348766, 1798971348766, 1798971348766, 'compat-0-7-0', '', '\x6e65626973313a35666365343638303637386539373265096d6574686f643d504f535409706174683d2f646a616e676f096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739383937313334382d353866306464323838336436633833302d326531653566383063356662646166376466323430333130613835616663633309666f727761726465643d7461726765743a313664363566666565653966653861630a', NULL);
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c646a616e676f4074726176656c7c6b696c6c65642d6265666f72652d636f6d6d6974', 'django@travel', 0, 1798971348820594, '\x5e338bf0b75e65eb1d75b434d46e11bc', 1, '\x04a2f795837d932e8292b7fb3edf9b81bb9e681e6c214244361b04d5423902a4e1', 1798971358820, 1830507348820, 1798971348820, 1798971348820, 'compat-0-7-0', '', '\x6e65626973313a61326637393538333764393332653832096d6574686f643d504f535409706174683d2f646a616e676f096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739383937313334382d353866306464323838336436633833302d626536623335316232636636336664633034393135616234306537343235373409666f727761726465643d7461726765743a313664363566666565653966653861630a', NULL);
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c646a616e676f4074726176656c7c6b696c6c65642d61667465722d636f6d6d6974', 'django@travel', 0, 1798971348868660, '\x25f7dc00b649c89c59302f9f6134a1de', 1, '\x04d4037ab5d55a893dce808c9a976a9bb49e681e6c214244361b04d5423902a4e1', 1798971358868, 1830507348868, 1798971348868, 1798971348868, 'compat-0-7-0', '', '\x6e65626973313a64343033376162356435356138393364096d6574686f643d504f535409706174683d2f646a616e676f096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739383937313334382d353866306464323838336436633833302d373663306564613031363837336334333566386430386136376438633431333509666f727761726465643d7461726765743a313664363566666565653966653861630a', NULL);
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c657870726573734074726176656c7c626f6f6b65642d61667465722d636f6d6d6974', 'express@travel', 0, 1798971349008657, '\x40d09ce59ccccb378c0d166e7611ece9', 1, '\x04720e260e9b2be64bb87f05b0bae1dbfa9e681e6c214244361b04d5423902a4e1', 1798971359008, 1830507349008, 1798971349008, 1798971349008, 'compat-0-7-0', '', '\x6e65626973313a37323065323630653962326265363462096d6574686f643d504f535409706174683d2f65787072657373096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739383937313334382d663033366634653862613662353638372d643735303933376237363463646530396530353539636163643361656262326209666f727761726465643d7461726765743a373238313738353361346366313565370a', NULL);
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c657870726573734074726176656c7c6c696d697465642d61667465722d636f6d6d6974', 'express@travel', 0, 1798971349152074, '\x0698c61ae1f6247c53a47817ede4ae4d', 1, '\x04b3e49a69bc1805453caee75702ac43b89e681e6c214244361b04d5423902a4e1', 1798971359152, 1830507349152, 1798971349152, 1798971349152, 'compat-0-7-0', '', '\x6e65626973313a62336534396136396263313830353435096d6574686f643d504f535409706174683d2f65787072657373096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739383937313334382d663033366634653862613662353638372d646461663866633064383663303062323261323935306435376338393235306209666f727761726465643d7461726765743a373238313738353361346366313565370a', NULL);
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c657870726573734074726176656c7c6c696d697465642d6265666f72652d7772697465', 'express@travel', 0, 1798971349205947, '\xeb0fe73ea625ce006a832ece9178e800', 1, '\x04264de7a5b86c0181d221b481e7407c049e681e6c214244361b04d5423902a4e1', 1798971359205, 1830507349205, 1798971349205, 1798971349205, 'compat-0-7-0', '', '\x6e65626973313a32363464653761356238366330313831096d6574686f643d504f535409706174683d2f65787072657373096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739383937313334382d663033366634653862613662353638372d376564666431326533646530633635636565633335366634343066376166336209666f727761726465643d7461726765743a373238313738353361346366313565370a', NULL);
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c657870726573734074726176656c7c6b696c6c65642d6265666f72652d636f6d6d6974', 'express@travel', 0, 1798971349260524, '\xe98b293b83cc6345c15c007fb7d5a3c1', 1, '\x04b92544fc18c143f5cd918d99618a9eeb9e681e6c214244361b04d5423902a4e1', 1798971359260, 1830507349260, 1798971349260, 1798971349260, 'compat-0-7-0', '', '\x6e65626973313a62393235343466633138633134336635096d6574686f643d504f535409706174683d2f65787072657373096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739383937313334382d663033366634653862613662353638372d383038353033336563396433623661626132623433353165373062333631633009666f727761726465643d7461726765743a373238313738353361346366313565370a', NULL);
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c657870726573734074726176656c7c6b696c6c65642d61667465722d636f6d6d6974', 'express@travel', 0, 1798971349307703, '\xf00378789104f6e4b5071347c4c4554a', 1, '\x04cdbd98042ed3ff05a53f6f3961ede0d49e681e6c214244361b04d5423902a4e1', 1798971359307, 1830507349307, 1798971349307, 1798971349307, 'compat-0-7-0', '', '\x6e65626973313a63646264393830343265643366663035096d6574686f643d504f535409706174683d2f65787072657373096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739383937313334382d663033366634653862613662353638372d323262656232343461316535336264613066626233663936346463346630356109666f727761726465643d7461726765743a373238313738353361346366313565370a', NULL);
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c706f6f6c734074726176656c7c6b696c6c65642d6265666f72652d636f6d6d6974', 'pools@travel', 0, 1798971349461122, '\x480297c706fb2ba1ab81e5978c26a71b', 1, '\x040e6ab0c3c7701fd5e068693847b4fbaa9e681e6c214244361b04d5423902a4e1', 1798971359461, 1830507349461, 1798971349461, 1798971349461, 'compat-0-7-0', '', '\x6e65626973313a30653661623063336337373031666435096d6574686f643d504f535409706174683d2f706f6f6c73096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739383937313334392d663535343639393532623337326266632d336165633062353666653263323532636663356261353130373437343461626209666f727761726465643d7461726765743a363531623234383132316565333561660a', NULL);
INSERT INTO public.idempotent_record (trace_id, biz_type, status, version, owner, attempts, request_hash, lease_expire_time, expire_time, create_time, update_time, instance, outcome_ref, request_body, response_body) VALUES ('\x7c2d7c706f6f6c734074726176656c7c6b696c6c65642d61667465722d636f6d6d6974', 'pools@travel', 0, 1798971349576579, '\xda150dc17d36a51926504a512d366378', 1, '\x047e691e6a43cbb4b23267cc9dad436f859e681e6c214244361b04d5423902a4e1', 1798971359576, 1830507349576, 1798971349576, 1798971349576, 'compat-0-7-0', '', '\x6e65626973313a37653639316536613433636262346232096d6574686f643d504f535409706174683d2f706f6f6c73096d61726b733d6863363938486f73742c09666f727761726465643d726563656970743a313739383937313334392d663535343639393532623337326266632d376138646239656131626361366164336463313638623332306563343433306509666f727761726465643d7461726765743a363531623234383132316565333561660a', NULL);
SELECT pg_catalog.setval('public.idempotent_search_id_seq', 1, false);
ALTER TABLE ONLY django.nebis_receipt
    ADD CONSTRAINT nebis_receipt_pkey PRIMARY KEY (id);
ALTER TABLE ONLY express.nebis_receipt
    ADD CONSTRAINT nebis_receipt_pkey PRIMARY KEY (id);
ALTER TABLE ONLY pools.nebis_receipt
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
