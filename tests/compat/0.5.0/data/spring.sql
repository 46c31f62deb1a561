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
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('#id idempotent_record',0x3862663264383239376331366138306438623433343434396439316131653336,1798776037288);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('#shard idempotent_record',0x30206F662031,1798776037287);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('book',0x363362363062313932663430333638376163366534383861623333366132393563393663303438666532303137373439633230323136646336383264373437622F34,1798776037292);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('checkout',0x363362363062313932663430333638376163366534383861623333366132393563393663303438666532303137373439633230323136646336383264373437622F34,1798776037379);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('checkout.charge',0x653039313962333031396234343937363430396166643263376363323361666331393732366338303664663030313265376636383630386631653564303335382F33,1798776037394);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('checkout.reserve',0x653039313962333031396234343937363430396166643263376363323361666331393732366338303664663030313265376636383630386631653564303335382F33,1798776037421);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('checkout.voucher',0x653039313962333031396234343937363430396166643263376363323361666331393732366338303664663030313265376636383630386631653564303335382F33,1798776037436);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('pay',0x363362363062313932663430333638376163366534383861623333366132393563393663303438666532303137373439633230323136646336383264373437622F34,1798776037371);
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
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x63617573652E6237316566316533,0x643833373433616437633564343963642F313739383737363033373730383530382F617474656D7074,1806552037799,'{\"kind\":\"exception\",\"exception_type\":\"java.lang.IllegalStateException\",\"detail\":\"the request stops between its steps\",\"request_id\":\"9407c9c2d825502de533c7e2a2e9edc0\",\"method\":\"\",\"path\":\"\"}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x63617573652E6237316566316533,0x663931353439333336353334356430302F313739383737363033373730303033392F617474656D7074,1806552037705,'{\"kind\":\"exception\",\"exception_type\":\"java.lang.IllegalStateException\",\"detail\":\"the bank did not answer\",\"request_id\":\"41bb545053ee525c55735454516647c8\",\"method\":\"\",\"path\":\"\"}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6461792E6237316566316533,0x30313739383736313630303030302F62326161353832366132616538633063,1806724837802,'{\"book\":{\"fresh\":3,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,0,1,1,0,0,0,1,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,0,0,0,0,2,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout.charge\":{\"fresh\":1,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout.reserve\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,0,0,2,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout.voucher\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,1,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"pay\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":1,\"other\":0,\"handler\":[0,0,2,0,1,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}}}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x686F75722E6237316566316533,0x30313739383737363030303030302F62326161353832366132616538633063,1799467237802,'{\"book\":{\"fresh\":3,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,0,1,1,0,0,0,1,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,0,0,0,0,2,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout.charge\":{\"fresh\":1,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout.reserve\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,0,0,2,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout.voucher\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,1,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"pay\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":1,\"other\":0,\"handler\":[0,0,2,0,1,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}}}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6D696E7574652E6237316566316533,0x30313739383737363030303030302F62326161353832366132616538633063,1798790437802,'{\"book\":{\"fresh\":3,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,0,1,1,0,0,0,1,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,0,0,0,0,2,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout.charge\":{\"fresh\":1,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout.reserve\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,0,0,2,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout.voucher\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,1,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"pay\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":1,\"other\":0,\"handler\":[0,0,2,0,1,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}}}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x626F6F6B,1838088037709,'{\"key_rule\":\"generator in code, per caller\",\"mode\":\"atomic\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":5000,\"max_response_bytes\":262144,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x636865636B6F7574,1838088037709,'{\"key_rule\":\"generator in code, per caller\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":5000,\"max_response_bytes\":262144,\"sealed\":false,\"steps\":[\"voucher\",\"reserve\",\"charge\"]}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x636865636B6F75742E636861726765,1838088037709,'{\"key_rule\":\"a step of checkout\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":0,\"max_response_bytes\":1048576,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x636865636B6F75742E72657365727665,1838088037709,'{\"key_rule\":\"a step of checkout\",\"mode\":\"atomic\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":0,\"max_response_bytes\":1048576,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x636865636B6F75742E766F7563686572,1838088037709,'{\"key_rule\":\"a step of checkout\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":0,\"max_response_bytes\":1048576,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x706179,1838088037709,'{\"key_rule\":\"generator in code, per caller\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":5000,\"max_response_bytes\":262144,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x626F6F6B407C3862663264383239376331366138306438623433343434396439316131653336,1861848037293,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"8bf2d8297c16a80d8b434449d91a1e36\",\"served_by\":\"the program java\",\"time\":1798776037289}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x636865636B6F75742E636861726765407C3862663264383239376331366138306438623433343434396439316131653336,1861848037395,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"8bf2d8297c16a80d8b434449d91a1e36\",\"served_by\":\"the program java\",\"time\":1798776037393}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x636865636B6F75742E72657365727665407C3862663264383239376331366138306438623433343434396439316131653336,1861848037422,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"8bf2d8297c16a80d8b434449d91a1e36\",\"served_by\":\"the program java\",\"time\":1798776037420}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x636865636B6F75742E766F7563686572407C3862663264383239376331366138306438623433343434396439316131653336,1861848037437,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"8bf2d8297c16a80d8b434449d91a1e36\",\"served_by\":\"the program java\",\"time\":1798776037435}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x636865636B6F7574407C3862663264383239376331366138306438623433343434396439316131653336,1861848037380,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"8bf2d8297c16a80d8b434449d91a1e36\",\"served_by\":\"the program java\",\"time\":1798776037379}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x706179407C3862663264383239376331366138306438623433343434396439316131653336,1861848037371,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"8bf2d8297c16a80d8b434449d91a1e36\",\"served_by\":\"the program java\",\"time\":1798776037370}');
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
) ENGINE=InnoDB AUTO_INCREMENT=14 DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (1,0x7C7C626F6F6B7C7772697474656E,'book',1,1798776037507294,0x048CAB4D6F8707368F660F43F2F1A50F,1,0x03AFF4AC791DE0B430AFC1AF57C79A65EF5EF0C86C1E1F053087D235F49030A1E9,1798776037600,1830312037600,1798776037507,1798776037600,'compat-0-5-0','','',0xE701009003010C4E656269732D466F726D6174066669656C6473246669656C64733A7B226F72646572223A227772697474656E222C2263656E7473223A337DAB8643A8);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (2,0x7C7C626F6F6B7C656D707479,'book',1,1798776037611287,0x1FABE7EDC74EE491D7ECA83CC003F3DF,1,0x03CD96393114AB1BB57F79D2C79A966D8FB720FFAEBE4FE2365576FB3B50275D5B,1798776037617,1830312037617,1798776037611,1798776037617,'compat-0-5-0','','',0xE701009003010C4E656269732D466F726D6174066669656C6473226669656C64733A7B226F72646572223A22656D707479222C2263656E7473223A307DA3A6D6CD);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (3,0x7C7C626F6F6B7C6661696C6564,'book',2,1798776037621167,0xD2F546D9B44D1594423E03D45A6FEE87,1,0x0350FABE310FC0AFDAB0BB176F9964C237558EC125DDE6550377B150EC241ABB60,1798776037627,1830312037627,1798776037621,1798776037627,'compat-0-5-0','','',NULL);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (4,0x7C7C7061797C70616964,'pay',1,1798776037629188,0x15740A98520FA88286962F19C1E7507A,1,0x032DF786B975484D4C1BF1FCC6C97556180C1C2A47B2D5068968030B361D418C9A,1798776037638,1830312037638,1798776037629,1798776037638,'compat-0-5-0','','',0xE701009003010C4E656269732D466F726D6174066669656C6473216669656C64733A7B226F72646572223A2270616964222C2263656E7473223A357D04EAF262);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (5,0x7C7C7061797C6465636C696E6564,'pay',2,1798776037640543,0xF85017FD965ABAA80EA7292855FC60B4,1,0x03F23C83E45230DB136102843B163689ADE0706766AEFA7D174CB19DE95A1746FE,1798776037643,1830312037643,1798776037640,1798776037643,'compat-0-5-0','','',NULL);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (6,0x7C7C636865636B6F75747C66696E6973686564,'checkout',1,1798776037646528,0x82D26876AF654BAA1B03D59DF7B1A6CB,1,0x43D99F921EAA6F3025249FBFA7A993BDA33F4E5AF58C6B8C30592DD25412679F1B,1798776037696,1830312037696,1798776037646,1798776037696,'compat-0-5-0','',0x6E65626973313A643939663932316561613666333032350973746570733D766F75636865722C726573657276652C6368617267650972756E3D383264323638373661663635346261613162303364353964663762316136636209656E666F726365643D3331353335393430303030096B6579733D72756E096A6F75726E616C3D300A,0xE701009003010C4E656269732D466F726D6174066669656C6473256669656C64733A7B226F72646572223A2266696E6973686564222C2263656E7473223A377DE03D4F9A);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (7,0x7368613235363A38353838613932656436343132613232646232623863363966346336356165383736316165653332663866646262656235613865666261303865626661633932,'checkout.voucher',2,1798776037659474,0x8C56315E4A12DCBF4802B2018F09895D,1,0x000000000000000000000000000000000000000000000000000000000000000000,1798776037666,1830312037666,1798776037659,1798776037666,'compat-0-5-0','',0x6E65626973313A30303030303030303030303030303030096B65793D373766623464633336386232343332356236383833363935303834306638356609706172656E743D7C7C636865636B6F75747C66696E697368656409706172656E742D72756E3D38326432363837366166363534626161316230336435396466376231613663620A,NULL);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (8,0x7368613235363A35643135323863396636623739643064616436396666633561656334646336646161323165643061663961356665376262653764323739323536363035396139,'checkout.reserve',1,1798776037675020,0xFC60F4AA29D565FA0877339095492BFC,1,0x000000000000000000000000000000000000000000000000000000000000000000,1798776037682,1830312037682,1798776037675,1798776037682,'compat-0-5-0','',0x6E65626973313A30303030303030303030303030303030096B65793D316366653861393861346237306438346135346265336261323433313433616409706172656E743D7C7C636865636B6F75747C66696E697368656409706172656E742D72756E3D3832643236383736616636353462616131623033643539646637623161366362096974656D3D66696E69736865640A,0xE7010090030000BF8383AA);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (9,0x7368613235363A64653762333734393632356530623561353263656339313237336236386235366664353561386361346261333934613131636138626539366138363730623036,'checkout.charge',1,1798776037686133,0x5C0B2FE860A126B593D9EE6212464043,1,0x000000000000000000000000000000000000000000000000000000000000000000,1798776037692,1830312037692,1798776037686,1798776037692,'compat-0-5-0','',0x6E65626973313A30303030303030303030303030303030096B65793D646232623639616266356534663639323563356539323064626636396537346109706172656E743D7C7C636865636B6F75747C66696E697368656409706172656E742D72756E3D38326432363837366166363534626161316230336435396466376231613663620A,0xE701009003010C4E656269732D466F726D6174066669656C6473256669656C64733A7B226F72646572223A2266696E6973686564222C2263656E7473223A377DE03D4F9A);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (10,0x7C7C7061797C6C6F7374,'pay',4,1798776037700039,0x1E3D24CC90C2C383C5F40E3418B3338D,1,0x03B59FD70097037CE586F130D00BE4ED25CC025C3AC54C5E036DE7E35A63949210,1798776037703,1830312037703,1798776037700,1798776037703,'compat-0-5-0','','',NULL);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (11,0x7C7C636865636B6F75747C6F70656E,'checkout',4,1798776037708508,0xDB05D051746DA96B584D6FFF53D26A1D,1,0x4363E3D0598FEFE16F2374E64BFBABD89AEC7E56E8EA72C4F8EB772E209DA198BC,1798776037741,1830312037741,1798776037708,1798776037741,'compat-0-5-0','steps:open',0x6E65626973313A363365336430353938666566653136660973746570733D766F75636865722C726573657276652C6368617267650972756E3D646230356430353137343664613936623538346436666666353364323661316409656E666F726365643D3331353335393430303030096B6579733D72756E096A6F75726E616C3D300A,0xE70100CC0100BA036E656269732D6A6F75726E616C2D313A313A30313A31313A3032363A373A766F7563686572373A72657365727665363A636861726765303A33313A6A6176612E6C616E672E496C6C6567616C5374617465457863657074696F6E3334383A3330303A353A67302D3030373A766F7563686572303A31363A65313432623362343539336232353434333A3432323233393A31353A4E656269732D457863657074696F6E33363A696F2E6E656269732E737072696E672E4E6F744578656375746564457863657074696F6E31323A4E656269732D466F726D6174363A6669656C647331393A4E656269732D4669656C642D70726F626C656D32383A5A6D6C6C6247527A4F694A75623351745A58686C593356305A57516932383A4E656269732D4669656C642D726574727941667465724D696C6C697331323A5A6D6C6C6247527A4F6A413D31383A4E656269732D5265667573616C2D5479706533363A696F2E6E656269732E737072696E672E4E6F744578656375746564457863657074696F6E31303A6E6F20766F7563686572303A34313A353A64302D3030373A72657365727665343A6F70656E31363A65313432623362343539336232353434B978161E);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (12,0x7368613235363A65663134373637313765633333623238336337376361366365633761646338353763346166316661653363653133306163653630643538303162346263323938,'checkout.voucher',2,1798776037712531,0x78E55295C61A26D0401943A87EA82692,1,0x000000000000000000000000000000000000000000000000000000000000000000,1798776037720,1830312037720,1798776037712,1798776037720,'compat-0-5-0','',0x6E65626973313A30303030303030303030303030303030096B65793D623361653435363930643264656135363362373931313833393432316666643909706172656E743D7C7C636865636B6F75747C6F70656E09706172656E742D72756E3D64623035643035313734366461393662353834643666666635336432366131640A,NULL);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (13,0x7368613235363A63656634363438303636613161653061646130396635373833373561343962373762633337616537323935663466623362323762663862646666306366336137,'checkout.reserve',1,1798776037724246,0x42993AF63AAEB4BB2137A075E59C77A4,1,0x000000000000000000000000000000000000000000000000000000000000000000,1798776037731,1830312037731,1798776037724,1798776037731,'compat-0-5-0','',0x6E65626973313A30303030303030303030303030303030096B65793D386130393833373661373166396364616635396136643338303337363234353309706172656E743D7C7C636865636B6F75747C6F70656E09706172656E742D72756E3D6462303564303531373436646139366235383464366666663533643236613164096974656D3D6F70656E0A,0xE7010090030000BF8383AA);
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
) ENGINE=InnoDB AUTO_INCREMENT=16 DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (1,0x7C7C7061797C6C6F7374,-498411698664481535,8572424187132391443,-4052412234739034813,1806645637706);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (2,0x7C7C626F6F6B7C7772697474656E,6155173962988561477,-3692695669639683953,1417134414405154673,1830405637714);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (3,0x7C7C626F6F6B7C656D707479,4876434795063986617,3322806064301589101,-4346381927789990913,1830405637714);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (4,0x7C7C626F6F6B7C6661696C6564,1068453081713712219,6712801127636183061,-4622860724923427611,1830405637714);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (5,0x7C7C7061797C70616964,4705676278732840957,2777268578405861175,848617590941484035,1830405637714);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (6,0x7C7C7061797C6465636C696E6564,2393220980994998439,-6287116391940664987,6657225912389314249,1830405637714);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (7,0x7368613235363A38353838613932656436343132613232646232623863363966346336356165383736316165653332663866646262656235613865666261303865626661633932,5392850391405085805,6302961764800966603,-5106352307984557663,1830405637714);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (8,0x7368613235363A35643135323863396636623739643064616436396666633561656334646336646161323165643061663961356665376262653764323739323536363035396139,6812046911476072715,-168391199677247777,-5106352307984557663,1830405637714);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (9,0x7368613235363A64653762333734393632356530623561353263656339313237336236386235366664353561386361346261333934613131636138626539366138363730623036,8130583996286949,8493129186500768239,-5106352307984557663,1830405637714);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (10,0x7C7C636865636B6F75747C66696E6973686564,781409049615662887,374993492695330487,-5106352307984557663,1830405637714);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (11,0x7C7C7061797C6C6F7374,-498411698664481535,8572424187132391443,-4052412234739034813,1830405637714);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (12,0x7C7C636865636B6F75747C6F70656E,-2866748225403139635,2542556422831477335,-8029847588742025077,1806645637800);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (13,0x7368613235363A65663134373637313765633333623238336337376361366365633761646338353763346166316661653363653133306163653630643538303162346263323938,-4344253510418799929,6595476082927897783,-8029847588742025077,1830405637803);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (14,0x7368613235363A63656634363438303636613161653061646130396635373833373561343962373762633337616537323935663466623362323762663862646666306366336137,3450452506226911045,949101538654258893,-8029847588742025077,1830405637803);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (15,0x7C7C636865636B6F75747C6F70656E,-2866748225403139635,2542556422831477335,-8029847588742025077,1830405637803);
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `ledger` (
  `name` varchar(20) NOT NULL,
  PRIMARY KEY (`name`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `ledger` (`name`) VALUES ('finished');
INSERT INTO `ledger` (`name`) VALUES ('open');
INSERT INTO `ledger` (`name`) VALUES ('written');
