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
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('#id idempotent_record',0x3864623531396630633437376432383364313062363332643364613837303561,1798871257126);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('#shard idempotent_record',0x30206F662031,1798871257123);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('book',0x363362363062313932663430333638376163366534383861623333366132393563393663303438666532303137373439633230323136646336383264373437622F34,1798871257244);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('checkout',0x363362363062313932663430333638376163366534383861623333366132393563393663303438666532303137373439633230323136646336383264373437622F34,1798871257262);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('checkout.charge',0x653039313962333031396234343937363430396166643263376363323361666331393732366338303664663030313265376636383630386631653564303335382F33,1798871257307);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('checkout.refund',0x653039313962333031396234343937363430396166643263376363323361666331393732366338303664663030313265376636383630386631653564303335382F33,1798871257329);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('submit',0x383134303732336264336433333736303465393332623137306438356466306632383466353736303936363863376463393439356235303838633832656630352F34,1798871257218);
INSERT INTO `idempotent_key_rule` (`operation`, `digest`, `update_time`) VALUES ('transfer',0x363362363062313932663430333638376163366534383861623333366132393563393663303438666532303137373439633230323136646336383264373437622F34,1798871257133);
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
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x63617573652E6237316566316533,0x383164616164356633316563663331652F313739383837313235373835393833342F617474656D7074,1806647257905,'{\"kind\":\"exception\",\"exception_type\":\"io.nebis.spring.NotExecutedException\",\"detail\":\"the bank is closed\",\"request_id\":\"daf9b151cbdc675a61c4c326b21d51ed\",\"method\":\"\",\"path\":\"\"}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x626F6F6B,1838183257482,'{\"key_rule\":\"generator in code, per caller\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":10000,\"lock\":\"\",\"local_cache\":5000,\"max_response_bytes\":262144,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x636865636B6F7574,1838183257482,'{\"key_rule\":\"generator in code, per caller\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":5000,\"max_response_bytes\":262144,\"sealed\":false,\"steps\":[\"charge\",\"refund\"]}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x636865636B6F75742E636861726765,1838183257482,'{\"key_rule\":\"a step of checkout\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":0,\"max_response_bytes\":1048576,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x636865636B6F75742E726566756E64,1838183257482,'{\"key_rule\":\"a step of checkout\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":0,\"max_response_bytes\":1048576,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x7375626D6974,1838183257482,'{\"key_rule\":\"generator in code, per caller\",\"mode\":\"execute\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":5000,\"max_response_bytes\":262144,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x6F7065726174696F6E2E6237316566316533,0x7472616E73666572,1838183257482,'{\"key_rule\":\"generator in code, per caller\",\"mode\":\"atomic\",\"enforcement\":\"enforce\",\"on_unknown\":\"hold\",\"retention\":31536000000,\"resolver\":false,\"tables\":[\"primary/idempotent_record\"],\"warnings\":[],\"lease\":30000,\"lock\":\"\",\"local_cache\":5000,\"max_response_bytes\":262144,\"sealed\":false}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x626F6F6B407C3864623531396630633437376432383364313062363332643364613837303561,1861943257246,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"8db519f0c477d283d10b632d3da8705a\",\"served_by\":\"the program java\",\"time\":1798871257243}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x636865636B6F75742E636861726765407C3864623531396630633437376432383364313062363332643364613837303561,1861943257310,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"8db519f0c477d283d10b632d3da8705a\",\"served_by\":\"the program java\",\"time\":1798871257306}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x636865636B6F75742E726566756E64407C3864623531396630633437376432383364313062363332643364613837303561,1861943257331,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"8db519f0c477d283d10b632d3da8705a\",\"served_by\":\"the program java\",\"time\":1798871257328}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x636865636B6F7574407C3864623531396630633437376432383364313062363332643364613837303561,1861943257264,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"8db519f0c477d283d10b632d3da8705a\",\"served_by\":\"the program java\",\"time\":1798871257261}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x7375626D6974407C3864623531396630633437376432383364313062363332643364613837303561,1861943257222,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"8db519f0c477d283d10b632d3da8705a\",\"served_by\":\"the program java\",\"time\":1798871257217}');
INSERT INTO `idempotent_note` (`topic`, `name`, `expire_time`, `body`) VALUES (0x706C616365,0x7472616E73666572407C3864623531396630633437376432383364313062363332643364613837303561,1861943257134,'{\"service\":\"\",\"data_source\":\"primary\",\"table\":\"idempotent_record\",\"table_id\":\"8db519f0c477d283d10b632d3da8705a\",\"served_by\":\"the program java\",\"time\":1798871257127}');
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
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (1,0x7C7C626F6F6B7C66696E6973686564,'book',1,1798871257462361,0x4A8ABDEA220734088B628946DD038CF8,1,0x03D99F921EAA6F3025249FBFA7A993BDA33F4E5AF58C6B8C30592DD25412679F1B,1798871257652,1830407257652,1798871257462,1798871257652,'compat-0-6-0','nebis:incomplete-rollback',0x6E65626973313A64393966393231656161366633303235097772697465733D6D61726B65640A,0xE701009003010C4E656269732D466F726D6174066669656C64730F6669656C64733A22626F6F6B656422FDF7CF6A);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (2,0x7C7C7375626D69747C66336531333938373164393262666361323030366564643165346638323130393334303361363531663432343830343265353833376362383038363465636362,'submit',5,1798871257759504,0x62B7185D44462C0296C7DE7B584CB308,1,0xFF0000000000000000000000000000000000000000000000000000000000000000,0,1830407257759,1798871257759,1798871257759,'compat-0-6-0','','',NULL);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (3,0x7C7C7375626D69747C61393363396235626564613639373633613039313538616261313164313763303533383731313762613261623761386330623661666535633962393436323665,'submit',1,1798871257762632,0xAA34B2761D0704778A092AC347564B9F,1,0x034C947AC7A168F24774FE49204C9933190FB13F521561E76AA1EF2BC631FB134F,1798871257773,1830407257773,1798871257762,1798871257773,'compat-0-6-0','','',0xE701009003010C4E656269732D466F726D6174066669656C6473086669656C64733A31FC54DD22);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (4,0x7C7C636865636B6F75747C726566756E646564,'checkout',1,1798871257778188,0xDD89100E5FF02EF414B3BEDEC2ABC0AE,1,0x435F5BC4FD300E441EE803F1ED1D468CC6049A8F10598774A6D550BC2B285C7042,1798871257852,1830407257852,1798871257778,1798871257852,'compat-0-6-0','',0x6E65626973313A356635626334666433303065343431650973746570733D6368617267652C726566756E640972756E3D646438393130306535666630326566343134623362656465633261626330616509656E666F726365643D3331353335393430303030096B6579733D72756E096A6F75726E616C3D300A,0xE701009003010C4E656269732D466F726D6174066669656C6473116669656C64733A22736F6C64206F757422A46AB3AB);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (5,0x7368613235363A33613464623038346464316434316261626635323866303466373730316338306530613830363964356638653062313161326432663837393835643337306664,'checkout.charge',1,1798871257811847,0x76B6C55F55D98268B89AD4ED44F4370A,1,0x000000000000000000000000000000000000000000000000000000000000000000,1798871257824,1830407257824,1798871257811,1798871257824,'compat-0-6-0','',0x6E65626973313A30303030303030303030303030303030096B65793D663838303038636338316638356339383939373830383839323865666339373509706172656E743D7C7C636865636B6F75747C726566756E64656409706172656E742D72756E3D64643839313030653566663032656634313462336265646563326162633061650A,0xE7010090030000BF8383AA);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (6,0x7368613235363A64383538393134346333336636313664663564353338313439353564353436666564343733326539356563663330396331396636366130366633613131623130,'checkout.refund',1,1798871257831824,0x28A5C604319ECE1C6197F819222DC5C2,1,0x000000000000000000000000000000000000000000000000000000000000000000,1798871257839,1830407257839,1798871257831,1798871257839,'compat-0-6-0','',0x6E65626973313A30303030303030303030303030303030096B65793D333861346335306163653865656164326139663964613331313665656635323509706172656E743D7C7C636865636B6F75747C726566756E64656409706172656E742D72756E3D64643839313030653566663032656634313462336265646563326162633061650A,0xE7010090030000BF8383AA);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (7,0x7C7C636865636B6F75747C706F7374706F6E6564,'checkout',4,1798871257859834,0xE7906C38A271368130F88B43F4249459,1,0x43D14BF01AAB698A6C52901E1B114CFBD5923CEF5675499C09EC34DE0337593DA4,1798871257900,1830407257900,1798871257859,1798871257900,'compat-0-6-0','steps:open',0x6E65626973313A643134626630316161623639386136630973746570733D6368617267652C726566756E640972756E3D653739303663333861323731333638313330663838623433663432343934353909656E666F726365643D3331353335393430303030096B6579733D72756E096A6F75726E616C3D300A,0xE70100CC01008A016E656269732D6A6F75726E616C2D313A313A30313A31313A3031363A363A636861726765363A726566756E64303A303A38343A33393A383A64302D30302D3030363A636861726765303A31363A3032653334343232643934623036323633393A383A66302D30302D3030363A726566756E64303A31363A30326533343432326439346230363236313A30FA4E30E4);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (8,0x7368613235363A34356163626536383731323334616235373364636233376133326530616666636338376230666163373364356431366130643832333761636564353961373139,'checkout.charge',1,1798871257864923,0x0F1210726B379DD002B4D3338E2BB0BD,1,0x000000000000000000000000000000000000000000000000000000000000000000,1798871257874,1830407257874,1798871257864,1798871257874,'compat-0-6-0','',0x6E65626973313A30303030303030303030303030303030096B65793D323763393363393035343637383437383862623539326238616332616234646309706172656E743D7C7C636865636B6F75747C706F7374706F6E656409706172656E742D72756E3D65373930366333386132373133363831333066383862343366343234393435390A,0xE7010090030000BF8383AA);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (9,0x7368613235363A30396335633364353766643061373434386566613637363962656364323961626661613538666466623161633066343336666365316233393532323763323331,'checkout.refund',2,1798871257878956,0x57DB6EDD488AD14F227DB2B6A4699E7C,1,0x000000000000000000000000000000000000000000000000000000000000000000,1798871257890,1830407257890,1798871257878,1798871257890,'compat-0-6-0','',0x6E65626973313A30303030303030303030303030303030096B65793D636261323962333161366436633563646665666632383334323337363731393809706172656E743D7C7C636865636B6F75747C706F7374706F6E656409706172656E742D72756E3D65373930366333386132373133363831333066383862343366343234393435390A,NULL);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (11,0x7C7C7472616E736665727C68656C64,'transfer',4,1798871257935121,0xAE5F21FCF47B61CD5F25C2D4E90479D2,1,0x03D6C305F846EBF03682225535D13A7F89618D6093D87069395D11FFD67AFB0917,1798871257941,1830407257941,1798871257935,1798871257941,'compat-0-6-0','nebis:incomplete-rollback','',NULL);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (12,0x7C7C626F6F6B7C756E636F6D6D6974746564,'book',0,1798871257948854,0x1E84D9562976D36AD05622F06B7900C2,1,0x031729A7BB0990DA79AF1B4CB2245F239A2200B2C6DBD0C4BF34D6C8C3ED72C646,1798871267948,1830407257948,1798871257948,1798871257948,'compat-0-6-0','',0x6E65626973313A31373239613762623039393064613739097772697465733D6D61726B65640A,NULL);
INSERT INTO `idempotent_record` (`id`, `trace_id`, `biz_type`, `status`, `version`, `owner`, `attempts`, `request_hash`, `lease_expire_time`, `expire_time`, `create_time`, `update_time`, `instance`, `outcome_ref`, `request_body`, `response_body`) VALUES (13,0x7C7C626F6F6B7C636F6D6D6974746564,'book',0,1798871257955540,0xFEF8FD0C06E98200D43EF813050E3332,1,0x0386C969A49EC4E1F76F74A1A12A92B7BCC5B0A7989B17D897D34A1261F0663308,1798871267955,1830407257955,1798871257955,1798871257956,'compat-0-6-0','nebis:incomplete-rollback',0x6E65626973313A38366339363961343965633465316637097772697465733D6D61726B65640A,NULL);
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
) ENGINE=InnoDB AUTO_INCREMENT=10 DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (1,0x7C7C636865636B6F75747C706F7374706F6E6564,-9089762273522814177,-1127528908759517539,6357961796651442265,1806740857906);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (2,0x7C7C626F6F6B7C66696E6973686564,7623384805454746027,374993492695330487,-4906274987621021207,1830500857916);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (3,0x7C7C7375626D69747C61393363396235626564613639373633613039313538616261313164313763303533383731313762613261623761386330623661666535633962393436323665,6558484299616807069,3599527718383782401,-8113480146381904335,1830500857916);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (4,0x7368613235363A33613464623038346464316434316261626635323866303466373730316338306530613830363964356638653062313161326432663837393835643337306664,-1501227340501966225,1023209134471717089,-4110419517243660677,1830500857916);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (5,0x7368613235363A64383538393134346333336636313664663564353338313439353564353436666564343733326539356563663330396331396636366130366633613131623130,-7200102939670426143,-2247247525509353311,-4110419517243660677,1830500857916);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (6,0x7C7C636865636B6F75747C726566756E646564,-2052915814842710375,-85059733192874435,-4110419517243660677,1830500857916);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (7,0x7368613235363A34356163626536383731323334616235373364636233376133326530616666636338376230666163373364356431366130643832333761636564353961373139,-887764184175993177,-1734586616362054517,6357961796651442265,1830500857916);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (8,0x7368613235363A30396335633364353766643061373434386566613637363962656364323961626661613538666466623161633066343336666365316233393532323763323331,5984364475845769039,-4431354324764934253,6357961796651442265,1830500857916);
INSERT INTO `idempotent_search` (`id`, `trace_id`, `id_tag`, `key_tag`, `request_tag`, `expire_time`) VALUES (9,0x7C7C636865636B6F75747C706F7374706F6E6564,-9089762273522814177,-1127528908759517539,6357961796651442265,1830500857916);
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `ledger` (
  `name` varchar(20) DEFAULT NULL
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `ledger` (`name`) VALUES ('finished');
INSERT INTO `ledger` (`name`) VALUES ('committed');
