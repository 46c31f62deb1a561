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
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `idempotent_key_rule` (
  `operation` varchar(255) NOT NULL,
  `digest` varbinary(255) NOT NULL,
  `update_time` bigint(20) NOT NULL,
  PRIMARY KEY (`operation`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('#id idempotent_record',0x3561323732376631633963653365386663383764613938643230643366343533,1798971305000);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('#shard idempotent_record',0x30206F662031,1798971304998);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('book',0x363362363062313932663430333638376163366534383861623333366132393563393663303438666532303137373439633230323136646336383264373437622F34,1798971306029);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('check',0x303633303733366662613766373939393764666230646235303664323531633031346532333737396637613837316565366362373731626232663637343530322F34,1798971305280);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('save',0x326364356637313334613130306430316130363031666431363965366363633566666463346434613430396363633232373161626361623339623662373135342F34,1798971305014);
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
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6C61746573742E6237316566316533,0x3337343730386666663737313964643539373965633837356435366364323238,1798974907492,'{\"series\":2146255287353345,\"request\":\"86b60a28c355d4e38ee6ed660909b16d\"}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x626F6F6B,1838283306739,'{\"key_rule\":\"generator in code, per caller\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":10000,\"lock\":\"\",\"local_cache\":5000,\"max_response_bytes\":262144,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x636865636B,1838283305736,'{\"key_rule\":\"automatic, per caller\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":5000,\"max_response_bytes\":262144,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x73617665,1806750905736,'{\"key_rule\":\"generator in code, per caller\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":3600000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":5000,\"max_response_bytes\":262144,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x626F6F6B407C3561323732376631633963653365386663383764613938643230643366343533,1862043306042,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"5a2727f1c9ce3e8fc87da98d20d3f453\",\"served_by\":\"the program java\",\"time\":1798971306028}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x636865636B407C3561323732376631633963653365386663383764613938643230643366343533,1862043305297,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"5a2727f1c9ce3e8fc87da98d20d3f453\",\"served_by\":\"the program java\",\"time\":1798971305276}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x73617665407C3561323732376631633963653365386663383764613938643230643366343533,1862043305026,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"5a2727f1c9ce3e8fc87da98d20d3f453\",\"served_by\":\"the program java\",\"time\":1798971305008}');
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
) ENGINE=InnoDB AUTO_INCREMENT=8 DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (1,0x7C7C636865636B7C636865636B2D31,'check',5,1798971307034657,0x48B723698DD89EC28160CFF986A2DC5B,1,0xFF0000000000000000000000000000000000000000000000000000000000000000,0,1830507307034,1798971307034,1798971307034,'compat-0-7-0','','',NULL);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (2,0x7368613235363A38633538376533663934356335613066376361393261643039393531313861663364343438323934306531343235646266333362613966306663313432636466,'check',1,1798971307040840,0x001EF153762E72F1999310DCAFD88259,1,0x03E3AB6D77C5EDC7261D57FF492E698D868935D63CE4CDB82514906887529C4AF5,1798971307291,1830507307291,1798971307040,1798971307291,'compat-0-7-0','nebis:incomplete-rollback',0x6E65626973313A65336162366437376335656463373236096B65793D636865636B2D310974656E616E743D5C6E74656E616E742D69643D6E6F7274680973656E6465723D4E656269732D53656E6465723A613D64366261393739393339316337633462636631316665666531386365663465642C633D66333464353334333237613732313763373435653431616133356535373265640973656E6465723D4E656269732D53656E6465723A683232666474656E616E742D69642C6861613564617574686F72697A6174696F6E2C753530306374656E616E742C097772697465733D6D61726B65640A,0xE701009003030C4E656269732D466F726D6174066669656C64730C4E656269732D53656E64657245613D64366261393739393339316337633462636631316665666531386365663465642C633D66333464353334333237613732313763373435653431616133356535373265640C4E656269732D53656E6465722E683232666474656E616E742D69642C6861613564617574686F72697A6174696F6E2C753530306374656E616E742C0D6669656C64733A224341453D221097EE1F);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (3,0x7368613235363A61336534646363386362333831316331386537393336373063373636316331393132393638643239326531366132656237393564386431333231653831626337,'check',3,1798971307326113,0x444C322FBA4A32F7D5C4DF167B752897,1,0x0383BC8CF37ACE55179455E880AD336D809FC6F6200FD74B3FA317C7C3BF93749A,1798971307369,1830507307369,1798971307326,1798971307369,'compat-0-7-0','nebis:incomplete-rollback',0x6E65626973313A38336263386366333761636535353137096B65793D636865636B2D310974656E616E743D5C6E74656E616E742D69643D736F7574680973656E6465723D4E656269732D53656E6465723A613D38613433306635313463363632303435323536396165393033303761333261352C633D63373236386663363864646165303430656539626136346336613037306165660973656E6465723D4E656269732D53656E6465723A683236633074656E616E742D69642C6861613564617574686F72697A6174696F6E2C753763393274656E616E742C097772697465733D6D61726B65640A,0xE70100A806060F4E656269732D457863657074696F6E1E696F2E677270632E53746174757352756E74696D65457863657074696F6E0B677270632D73746174757301350E747261696C65722D726561736F6E04736E6F77124E656269732D5265667573616C2D547970651E696F2E677270632E53746174757352756E74696D65457863657074696F6E0C4E656269732D53656E64657245613D38613433306635313463363632303435323536396165393033303761333261352C633D63373236386663363864646165303430656539626136346336613037306165660C4E656269732D53656E6465722E683236633074656E616E742D69642C6861613564617574686F72697A6174696F6E2C753763393274656E616E742C06636C6F7365646E86FEAF);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (4,0x7C7C626F6F6B7C66696E6973686564,'book',1,1798971307413005,0xF81DD4E27C230B2B804308F9DD8E6FEA,1,0x03D99F921EAA6F3025249FBFA7A993BDA33F4E5AF58C6B8C30592DD25412679F1B,1798971307437,1830507307437,1798971307413,1798971307437,'compat-0-7-0','nebis:committed',0x6E65626973313A64393966393231656161366633303235097772697465733D6D61726B65640A,0xE701009003010C4E656269732D466F726D6174066669656C64730F6669656C64733A22626F6F6B656422FDF7CF6A);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (5,0x7C7C626F6F6B7C74696D65642D6F7574,'book',1,1798971307442156,0xE6275315235ECB3BEC34F414BC0EC207,1,0x03A2F8D7F6E7B6B75BD7C6D71BB725BD8C965C023C9108D1C233F7B459FAD0CAE4,1798971307472,1830507307472,1798971307442,1798971307472,'compat-0-7-0','nebis:committed',0x6E65626973313A61326638643766366537623662373562097772697465733D6D61726B65640A,0xE7010100000083BFCFA3);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (6,0x7C7C736176657C686F6D65,'save',1,1798971307501232,0x6865F56AAE52B2FB1BE955FE169AA881,1,0x034F2EC7BC3E05619B17F0AC44D8199637DE2CEEB08F64B026BA6FFFD8D4D85D98,1798971307520,1798974907520,1798971307501,1798971307520,'compat-0-7-0','nebis:incomplete-rollback',0x6E65626973313A34663265633762633365303536313962097772697465733D6D61726B65640A,0xE701009003020C4E656269732D466F726D6174066669656C64730A4E656269732D54696D650D313739383937313330373531360E6669656C64733A227361766564222271373E);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (7,0x7C7C626F6F6B7C63726173686564,'book',0,1798971307528484,0x76789572DB5CC29AF9B4A20700CD8579,1,0x0360D20E04BB759BFC8720371FE8AFDBED701496C7251C2EEF0DEF464EDDC7844B,1798971317528,1830507307528,1798971307528,1798971307529,'compat-0-7-0','nebis:committed',0x6E65626973313A36306432306530346262373539626663097772697465733D6D61726B65640A,NULL);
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
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
/*!40101 SET character_set_client = @saved_cs_client */;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `ledger` (
  `name` varchar(20) DEFAULT NULL
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `ledger` (`name`) VALUES ('north');
INSERT INTO `ledger` (`name`) VALUES ('south');
INSERT INTO `ledger` (`name`) VALUES ('finished');
INSERT INTO `ledger` (`name`) VALUES ('timed-out');
INSERT INTO `ledger` (`name`) VALUES ('home');
INSERT INTO `ledger` (`name`) VALUES ('crashed');
