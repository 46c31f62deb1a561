/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `idempotent_audit` (
  `id` varchar(32) NOT NULL,
  `create_time` bigint(20) NOT NULL,
  `actor` varchar(255) NOT NULL,
  `source` varchar(255) NOT NULL,
  `action` varchar(32) NOT NULL,
  `operation` varchar(255) NOT NULL,
  `record_id` varchar(16) NOT NULL,
  `version` bigint(20) NOT NULL,
  `reason` text NOT NULL,
  `result` varchar(32) NOT NULL,
  `detail` text NOT NULL,
  PRIMARY KEY (`id`),
  KEY `idx_record` (`record_id`,`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `idempotent_audit` (`id`, `create_time`, `actor`, `source`, `action`, `operation`, `record_id`, `version`, `reason`, `result`, `detail`) VALUES ('0006644c9bd24466f535a4ca9bc789b9',1799130054804,'compat','application','happened','pay','9f879170c8e7b6bb',1799130054723911,'the bank has confirmed it','done','the record was UNKNOWN');
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `idempotent_key_rule` (
  `operation` varchar(255) NOT NULL,
  `digest` varbinary(255) NOT NULL,
  `update_time` bigint(20) NOT NULL,
  PRIMARY KEY (`operation`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('#id idempotent_record',0x3165656264633633366536313831663966626266656336366137623434666466,1799130054450);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('#shard idempotent_record',0x30206F662031,1799130054445);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('check',0x356137643239373831393338373835333035346366326662353638623462316564633061316239343539316335633966643765363435626165363135626631612F34,1799130054452);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('pay',0x363362363062313932663430333638376163366534383861623333366132393563393663303438666532303137373439633230323136646336383264373437622F34,1799130054502);
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `idempotent_meta` (
  `name` varchar(255) NOT NULL,
  `value` bigint(20) NOT NULL,
  PRIMARY KEY (`name`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `idempotent_meta` (`name`, `value`) VALUES ('admin',1);
INSERT INTO `idempotent_meta` (`name`, `value`) VALUES ('idempotent_record/schema',1);
INSERT INTO `idempotent_meta` (`name`, `value`) VALUES ('idempotent_record/schema/1',5358348290118133048);
INSERT INTO `idempotent_meta` (`name`, `value`) VALUES ('schema',1);
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `idempotent_note` (
  `topic` varbinary(32) NOT NULL,
  `name` varbinary(191) NOT NULL,
  `expire_time` bigint(20) NOT NULL,
  `body` mediumtext NOT NULL,
  PRIMARY KEY (`topic`,`name`),
  KEY `idx_expire` (`expire_time`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x63617573652E6237316566316533,0x396638373931373063386537623662622F313739393133303035343732333931312F617474656D7074,1806906054746,'{\"kind\":\"exception\",\"exception_type\":\"java.lang.IllegalStateException\",\"detail\":\"the bank did not answer\",\"request_id\":\"3819512f425dffebf54a73f20b5bffe9\",\"method\":\"\",\"path\":\"\"}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x636865636B,1838442054761,'{\"key_rule\":\"generator in code, per caller, ignoring /request/service\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":5000,\"max_response_bytes\":262144,\"sealed\":false,\"values\":\"json\"}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x706179,1838442054761,'{\"key_rule\":\"generator in code, per caller\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":10000,\"lock\":\"\",\"local_cache\":5000,\"max_response_bytes\":262144,\"sealed\":false,\"values\":\"json\"}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x636865636B407C3165656264633633366536313831663966626266656336366137623434666466,1862202054454,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"1eebdc636e6181f9fbbfec66a7b44fdf\",\"served_by\":\"the program java\",\"time\":1799130054450}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x706179407C3165656264633633366536313831663966626266656336366137623434666466,1862202054506,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"1eebdc636e6181f9fbbfec66a7b44fdf\",\"served_by\":\"the program java\",\"time\":1799130054501}');
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `idempotent_record` (
  `id` bigint(20) unsigned NOT NULL AUTO_INCREMENT,
  `trace_id` varbinary(255) NOT NULL,
  `biz_type` varchar(255) NOT NULL,
  `status` tinyint(4) NOT NULL,
  `version` bigint(20) NOT NULL,
  `owner` binary(16) NOT NULL,
  `attempts` bigint(20) NOT NULL,
  `request_hash` varbinary(33) NOT NULL,
  `lease_expire_time` bigint(20) NOT NULL,
  `expire_time` bigint(20) NOT NULL,
  `create_time` bigint(20) NOT NULL,
  `update_time` bigint(20) NOT NULL,
  `instance` varchar(255) NOT NULL DEFAULT '',
  `outcome_ref` varchar(512) NOT NULL DEFAULT '',
  `request_body` longblob DEFAULT NULL,
  `response_body` longblob DEFAULT NULL,
  PRIMARY KEY (`id`),
  UNIQUE KEY `uk_trace_id` (`trace_id`),
  KEY `idx_lease` (`status`,`lease_expire_time`),
  KEY `idx_expire` (`status`,`expire_time`),
  KEY `idx_listing` (`biz_type`,`status`,`create_time`,`trace_id`)
) ENGINE=InnoDB AUTO_INCREMENT=5 DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (1,0x7C7C636865636B7C6D657373616765,'check',1,1799130054696959,0x87D9DB6C13E89D2AC50F0ADA89CA786D,1,0x0454222E5B7612ADACF2D1002E39603241FDFF2FB62101CB25B39CB492F6A7448F,1799130054720,1830666054720,1799130054696,1799130054720,'compat-0-8-0','','',0xE701009003010C4E656269732D466F726D6174066669656C64730E6669656C64733A22777269746522954F4489);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (2,0x7C7C7061797C736574746C6564,'pay',1,1799130054723911,0x3A4CD3A19DFA179CF4531B4AECBB9174,1,0x03E1D94E1E53A5B0DE6477A82CE3A22E8A4FB635AB91C7A2D676276B54EF83DE38,1799130054806,1830666054806,1799130054723,1799130054806,'compat-0-8-0','nebis:incomplete-rollback',0x6E65626973313A65316439346531653533613562306465097772697465733D6D61726B65640A,0xE701009003020C4E656269732D466F726D6174066669656C64730E4E656269732D5265736F6C7665640474727565196669656C64733A226F6E207468652073746174656D656E742278D4DC27);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (3,0x7C7C7061797C756E6D61726B6564,'pay',0,1799130054819062,0xFC1176803C89073ACA4AD9E31E660691,1,0x03C7CFD490B226526D0719FD8139AFDE6E9D0824D44EE3D61A2062B4E30F71D333,1799130064819,1830666054819,1799130054819,1799130054819,'compat-0-8-0','',0x6E65626973313A63376366643439306232323635323664097772697465733D6D61726B65640A,NULL);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (4,0x7C7C7061797C6D61726B6564,'pay',0,1799130054823203,0xE8385A37591F0D0FE07B5E212A583018,1,0x031035B89866A62544041F7E5C1D41F1D51E4BEA4AC79739DEB78057C7A2E17975,1799130064823,1830666054824,1799130054823,1799130054824,'compat-0-8-0','nebis:incomplete-rollback',0x6E65626973313A31303335623839383636613632353434097772697465733D6D61726B65640A,NULL);
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `idempotent_search` (
  `id` bigint(20) unsigned NOT NULL AUTO_INCREMENT,
  `trace_id` varbinary(255) NOT NULL,
  `id_tag` bigint(20) DEFAULT NULL,
  `key_tag` bigint(20) DEFAULT NULL,
  `request_tag` bigint(20) DEFAULT NULL,
  `expire_time` bigint(20) NOT NULL,
  PRIMARY KEY (`id`),
  KEY `idx_id` (`id_tag`),
  KEY `idx_key` (`key_tag`),
  KEY `idx_request` (`request_tag`),
  KEY `idx_expire` (`expire_time`)
) ENGINE=InnoDB AUTO_INCREMENT=5 DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (1,0x7C7C7061797C736574746C6564,-6951427586230077765,-3234146073506423509,-9018097184672310613,1806999654753);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (2,0x7C7C636865636B7C6D657373616765,3086201877448597259,-6101521989605190503,825540546322300323,1830759654768);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (3,0x7C7C7061797C736574746C6564,-6951427586230077765,-3234146073506423509,-9018097184672310613,1830759654768);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (4,0x7C7C7061797C736574746C6564,-6951427586230077765,-3234146073506423509,-9018097184672310613,1830759654813);
