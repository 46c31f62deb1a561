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
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('#id idempotent_record',0x3966623331306262363762373164333933643336653437323962633034613634,1798675512171);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('#shard idempotent_record',0x30206F662031,1798675512169);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('book',0x363362363062313932663430333638376163366534383861623333366132393563393663303438666532303137373439633230323136646336383264373437622F34,1798675512176);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('checkout',0x363362363062313932663430333638376163366534383861623333366132393563393663303438666532303137373439633230323136646336383264373437622F34,1798675512267);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('checkout.charge',0x653039313962333031396234343937363430396166643263376363323361666331393732366338303664663030313265376636383630386631653564303335382F33,1798675512275);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('checkout.reserve',0x653039313962333031396234343937363430396166643263376363323361666331393732366338303664663030313265376636383630386631653564303335382F33,1798675512285);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('pay',0x363362363062313932663430333638376163366534383861623333366132393563393663303438666532303137373439633230323136646336383264373437622F34,1798675512258);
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
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x63617573652E6237316566316533,0x643833373433616437633564343963642F313739383637353531323433393135352F617474656D7074,1806451512503,'{\"kind\":\"exception\",\"exception_type\":\"nebis::c::(anonymous namespace)::Foreign<nebis::OutcomeUnknown>\",\"detail\":\"the request stops between its steps\",\"request_id\":\"9407c9c2d825502de533c7e2a2e9edc0\",\"method\":\"\",\"path\":\"\"}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x63617573652E6237316566316533,0x663931353439333336353334356430302F313739383637353531323433323730322F617474656D7074,1806451512437,'{\"kind\":\"exception\",\"exception_type\":\"nebis::c::(anonymous namespace)::Foreign<nebis::OutcomeUnknown>\",\"detail\":\"the bank did not answer\",\"request_id\":\"41bb545053ee525c55735454516647c8\",\"method\":\"\",\"path\":\"\"}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6461792E6237316566316533,0x30313739383637353230303030302F31306165663130336662613465383031,1806624312505,'{\"book\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,1,0,0,0,0,1,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,0,0,1,1,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout.charge\":{\"fresh\":1,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout.reserve\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,0,2,0,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"pay\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":1,\"other\":0,\"handler\":[1,0,2,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}}}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x686F75722E6237316566316533,0x30313739383637353230303030302F31306165663130336662613465383031,1799366712505,'{\"book\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,1,0,0,0,0,1,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,0,0,1,1,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout.charge\":{\"fresh\":1,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout.reserve\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,0,2,0,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"pay\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":1,\"other\":0,\"handler\":[1,0,2,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}}}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6D696E7574652E6237316566316533,0x30313739383637353530303030302F31306165663130336662613465383031,1798689912505,'{\"book\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,1,0,0,0,0,1,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,0,0,1,1,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout.charge\":{\"fresh\":1,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,1,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"checkout.reserve\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":0,\"other\":0,\"handler\":[0,0,0,2,0,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}},\"pay\":{\"fresh\":2,\"replays\":0,\"in_progress\":0,\"mismatches\":0,\"unknown\":1,\"other\":0,\"handler\":[1,0,2,0,0,0,0,0,0,0,0,0,0,0,0,0,0,0],\"callers\":{},\"keys\":{}}}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x626F6F6B,1837987512443,'{\"key_rule\":\"generator in code, per caller\",\"mode\":\"atomic\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":5000,\"max_response_bytes\":262144,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x636865636B6F7574,1837987512443,'{\"key_rule\":\"generator in code, per caller\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":5000,\"max_response_bytes\":262144,\"sealed\":false,\"steps\":[\"reserve\",\"charge\"]}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x636865636B6F75742E636861726765,1837987512443,'{\"key_rule\":\"a step of checkout\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":0,\"max_response_bytes\":262144,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x636865636B6F75742E72657365727665,1837987512443,'{\"key_rule\":\"a step of checkout\",\"mode\":\"atomic\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":0,\"max_response_bytes\":262144,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x706179,1837987512443,'{\"key_rule\":\"generator in code, per caller\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":5000,\"max_response_bytes\":262144,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x626F6F6B407C3966623331306262363762373164333933643336653437323962633034613634,1861747512177,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"9fb310bb67b71d393d36e4729bc04a64\",\"served_by\":\"the program java\",\"time\":1798675512171}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x636865636B6F75742E636861726765407C3966623331306262363762373164333933643336653437323962633034613634,1861747512276,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"9fb310bb67b71d393d36e4729bc04a64\",\"served_by\":\"the program java\",\"time\":1798675512275}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x636865636B6F75742E72657365727665407C3966623331306262363762373164333933643336653437323962633034613634,1861747512286,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"9fb310bb67b71d393d36e4729bc04a64\",\"served_by\":\"the program java\",\"time\":1798675512284}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x636865636B6F7574407C3966623331306262363762373164333933643336653437323962633034613634,1861747512268,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"9fb310bb67b71d393d36e4729bc04a64\",\"served_by\":\"the program java\",\"time\":1798675512266}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x706179407C3966623331306262363762373164333933643336653437323962633034613634,1861747512259,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"9fb310bb67b71d393d36e4729bc04a64\",\"served_by\":\"the program java\",\"time\":1798675512257}');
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
) ENGINE=InnoDB AUTO_INCREMENT=11 DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (1,0x7C7C626F6F6B7C7772697474656E,'book',1,1798675512336704,0xEAECA3C04A49E2B8150F333F0D1D31A5,1,0x03AFF4AC791DE0B430AFC1AF57C79A65EF5EF0C86C1E1F053087D235F49030A1E9,1798675512395,1830211512395,1798675512336,1798675512395,'compat-0-4-0','','',0xE701009003010C4E656269732D466F726D6174066669656C6473246669656C64733A7B226F72646572223A227772697474656E222C2263656E7473223A337DAB8643A8);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (2,0x7C7C626F6F6B7C656D707479,'book',2,1798675512403603,0x405D525FD1B1EBC8FA277051032D424E,1,0x03CD96393114AB1BB57F79D2C79A966D8FB720FFAEBE4FE2365576FB3B50275D5B,1798675512407,1830211512407,1798675512403,1798675512407,'compat-0-4-0','','',NULL);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (3,0x7C7C7061797C70616964,'pay',1,1798675512409160,0x7F5376A7C1403B144BF624B21CAEA479,1,0x032DF786B975484D4C1BF1FCC6C97556180C1C2A47B2D5068968030B361D418C9A,1798675512412,1830211512412,1798675512409,1798675512412,'compat-0-4-0','','',0xE701009003010C4E656269732D466F726D6174066669656C6473216669656C64733A7B226F72646572223A2270616964222C2263656E7473223A357D04EAF262);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (4,0x7C7C7061797C6465636C696E6564,'pay',2,1798675512414532,0x3EB1FAA6475A99EA4F7B2C356097CFA4,1,0x03F23C83E45230DB136102843B163689ADE0706766AEFA7D174CB19DE95A1746FE,1798675512416,1830211512416,1798675512414,1798675512416,'compat-0-4-0','','',NULL);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (5,0x7C7C636865636B6F75747C66696E6973686564,'checkout',1,1798675512418247,0x0659F4CA70A10DEB4F6CF59034CBD133,1,0x43D99F921EAA6F3025249FBFA7A993BDA33F4E5AF58C6B8C30592DD25412679F1B,1798675512430,1830211512430,1798675512418,1798675512430,'compat-0-4-0','',0x6E65626973313A643939663932316561613666333032350973746570733D726573657276652C6368617267650972756E3D303635396634636137306131306465623466366366353930333463626431333309726573756D653D33313533353934303030300A,0xE701009003010C4E656269732D466F726D6174066669656C6473256669656C64733A7B226F72646572223A2266696E6973686564222C2263656E7473223A377DE03D4F9A);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (6,0x7368613235363A39376435613538623436396139353638633062643237326230333637386165363131336634323739303438626339313032333030633762366663326136383164,'checkout.reserve',1,1798675512420979,0x1F01B4310A978AAA47C1453F6505841F,1,0x000000000000000000000000000000000000000000000000000000000000000000,1798675512424,1830211512424,1798675512420,1798675512424,'compat-0-4-0','',0x6E65626973313A30303030303030303030303030303030096B65793D616236326238623163336565613364316438393564316339653233353732663209706172656E743D7C7C636865636B6F75747C66696E697368656409706172656E742D72756E3D3036353966346361373061313064656234663663663539303334636264313333096974656D3D66696E69736865640A,0xE7010090030000BF8383AA);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (7,0x7368613235363A65343861356436343936336538653535363038666134303364653933363661366435363230636437663233636133643261313135643239336534656232336535,'checkout.charge',1,1798675512427017,0x9BF349BDF5C540DBEE4C273942E72F3C,1,0x000000000000000000000000000000000000000000000000000000000000000000,1798675512429,1830211512429,1798675512427,1798675512429,'compat-0-4-0','',0x6E65626973313A30303030303030303030303030303030096B65793D656433613262623438323536333362626133393064386638616539666266383909706172656E743D7C7C636865636B6F75747C66696E697368656409706172656E742D72756E3D30363539663463613730613130646562346636636635393033346362643133330A,0xE701009003010C4E656269732D466F726D6174066669656C6473256669656C64733A7B226F72646572223A2266696E6973686564222C2263656E7473223A377DE03D4F9A);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (8,0x7C7C7061797C6C6F7374,'pay',4,1798675512432702,0x3A8E73EB062572FBC395BFA6080607B0,1,0x03B59FD70097037CE586F130D00BE4ED25CC025C3AC54C5E036DE7E35A63949210,1798675512436,1830211512436,1798675512432,1798675512436,'compat-0-4-0','','',NULL);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (9,0x7C7C636865636B6F75747C6F70656E,'checkout',4,1798675512439155,0x990998500EA519EE8170047FCFD502AA,1,0x4363E3D0598FEFE16F2374E64BFBABD89AEC7E56E8EA72C4F8EB772E209DA198BC,1798675512449,1830211512449,1798675512439,1798675512449,'compat-0-4-0','steps:open',0x6E65626973313A363365336430353938666566653136660973746570733D726573657276652C6368617267650972756E3D393930393938353030656135313965653831373030343766636664353032616109726573756D653D33313533353934303030300A,NULL);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (10,0x7368613235363A34373864383837663562323332663133636338663239666531623236343038316363313336623636646530376265356538656232653736333831646630663039,'checkout.reserve',1,1798675512444981,0x9E0F3C0B287FC6A527589DC0B18C64F7,1,0x000000000000000000000000000000000000000000000000000000000000000000,1798675512447,1830211512447,1798675512444,1798675512447,'compat-0-4-0','',0x6E65626973313A30303030303030303030303030303030096B65793D663930663135363531343166376539343664623363353838613832346239303409706172656E743D7C7C636865636B6F75747C6F70656E09706172656E742D72756E3D3939303939383530306561353139656538313730303437666366643530326161096974656D3D6F70656E0A,0xE7010090030000BF8383AA);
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
) ENGINE=InnoDB AUTO_INCREMENT=13 DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (1,0x7C7C7061797C6C6F7374,-498411698664481535,8572424187132391443,-4052412234739034813,1806545112439);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (2,0x7C7C626F6F6B7C7772697474656E,6155173962988561477,-3692695669639683953,1417134414405154673,1830305112444);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (3,0x7C7C626F6F6B7C656D707479,4876434795063986617,3322806064301589101,-4346381927789990913,1830305112444);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (4,0x7C7C7061797C70616964,4705676278732840957,2777268578405861175,848617590941484035,1830305112444);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (5,0x7C7C7061797C6465636C696E6564,2393220980994998439,-6287116391940664987,6657225912389314249,1830305112444);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (6,0x7368613235363A39376435613538623436396139353638633062643237326230333637386165363131336634323739303438626339313032333030633762366663326136383164,7780686591873656069,12016464429438195,-5106352307984557663,1830305112444);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (7,0x7368613235363A65343861356436343936336538653535363038666134303364653933363661366435363230636437663233636133643261313135643239336534656232336535,-4829303773051512965,-683339248471349739,-5106352307984557663,1830305112444);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (8,0x7C7C636865636B6F75747C66696E6973686564,781409049615662887,374993492695330487,-5106352307984557663,1830305112444);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (9,0x7C7C7061797C6C6F7374,-498411698664481535,8572424187132391443,-4052412234739034813,1830305112444);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (10,0x7C7C636865636B6F75747C6F70656E,-2866748225403139635,2542556422831477335,-8029847588742025077,1806545112504);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (11,0x7368613235363A34373864383837663562323332663133636338663239666531623236343038316363313336623636646530376265356538656232653736333831646630663039,-4640793718900978991,-4885073713852390979,-8029847588742025077,1830305112506);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (12,0x7C7C636865636B6F75747C6F70656E,-2866748225403139635,2542556422831477335,-8029847588742025077,1830305112506);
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
