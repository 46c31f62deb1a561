#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The operator commands read a Spring Boot service's files. Usage: spring_files_test.py NEBIS"""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

NEBIS = Path(sys.argv.pop(1)).resolve()
DYNAMIC = """\
app:
  version: @project.version@
  token: ${UNSET_TOKEN}
  db-host: ${SHOP_DB:db1}
login: &login {username: shop, password: 123456}
spring:
  datasource.dynamic:
    primary: orders
    datasource:
      master: {url: "jdbc:mysql://db2/other"}
      orders:
        <<: *login
        url: jdbc:p6spy:mysql://${app.db-host}/shop?nullCatalogMeansCurrent=true
  data:
    redis:
      host: cache
      database: 3
      password:
nebis.idempotent:
  tableName: shop_records
  datasources.primary.createSchema: true
  retryable_exceptions: [com.shop.OutOfStock]
"""


class SpringFiles(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.config = "application.yml"

    def write(self, text: str, name: str = "application.yml") -> None:
        (self.folder / name).write_text(text)

    def nebis(self, *arguments: str, code: int = 0, **variables: str) -> str:
        done = subprocess.run([NEBIS, *arguments, "--config", self.config], cwd=self.folder, env=variables,
                              capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return (done.stdout + done.stderr).replace('"', "")

    def shows(self, *lines: str, **variables: str) -> str:
        shown = self.nebis("config", "show", **variables)
        for line in lines:
            self.assertIn(line, shown)
        return shown

    def test_dynamic_primary_and_redis(self) -> None:
        self.write(DYNAMIC)
        shown = self.shows("primary.address: db1:3306", "primary.username: shop",
                           "lock.address: cache:6379", "lock.database: 3", "table-name: shop_records")
        self.assertNotRegex(shown, "warning|123456")
        self.shows("primary.address: db3:3306", "lock.address: other:6379", "table-name: t2",
                   SHOP_DB="db3", SPRING_DATA_REDIS_HOST="other", NEBIS_IDEMPOTENT_TABLENAME="t2")
        self.shows("master.address: db2:3306", NEBIS_IDEMPOTENT_DATASOURCE_NAME="master")

    def test_profiles(self) -> None:
        self.write("spring.profiles.active: @profiles.active@\nspring.profiles.group.prod: [druid, eu]\n"
                   "--- # Europe\nspring.config.activate.on-profile: eu & !(dev | test)\n"
                   "nebis.idempotent.table-name: europe\nspring.config.import: classpath:redis.yml\n")
        self.write("spring.datasource.druid:\n  master.url: jdbc:mysql://db/ry\n  slave.url:\n",
                   "application-druid.yml")
        self.write("spring.data.redis.cluster.nodes:\n- a:1\n- b:2\n", "redis.yml")
        self.assertRegex(self.nebis("config", "check", code=5), "application.yml:1:.*Maven.*SPRING_PROFILES_ACTIVE")
        self.shows("primary.database: ry", "table-name: europe", "lock.address: a:1,b:2", SPRING_PROFILES_ACTIVE="prod")
        self.assertIn("no URL", self.nebis("config", "check", "--set", "spring.profiles.active=prd", code=5))
        self.config = "application-druid.yml"
        self.assertNotIn("europe", self.shows("primary.database: ry"))

    def test_properties(self) -> None:
        self.config = "application.properties"
        self.write("! shop\r\nspring.datasource.url = jdbc\\:postgresql://db/\\\r\n  sh\\u006fp\r\n"
                   "spring.datasource.hikari.data-source-properties.sslmode: verify-full\n"
                   "spring.datasource.username=shop\nnebis.idempotent.operations[order.pay].waitMillis=7\n"
                   "#---\nspring.config.activate.on-profile=test\nspring.datasource.url=jdbc:h2:mem:a\n", self.config)
        self.shows("primary.database: shop", "sslmode: verify-full", "operations.order.pay.wait-millis: 7")
        self.assertIn("memory", self.nebis("config", "check", code=5, SPRING_PROFILES_ACTIVE="test"))

    def test_redis_holds_the_records_without_a_database(self) -> None:
        self.write("spring.data.redis.url: redis://cache/2\n")
        self.shows("primary.driver: redis", "primary.database: 2", "lock.driver: local")

    def test_the_locks_own_login_replaces_the_one_in_springs_url(self) -> None:
        self.write("spring.datasource.url: jdbc:mysql://db/shop\nspring.data.redis.url: redis://shop:one@cache/2\n"
                   "nebis.idempotent.lock: {username: nebis-lock, password: two}\n")
        self.shows("lock.address: cache:6379", "lock.database: 2", "lock.username: nebis-lock")

    def test_commands_use_the_named_bean_and_ignore_other_beans(self) -> None:
        self.write("spring.datasource.orders.jdbc-url: jdbc:sqlite:orders.db\nnebis.idempotent:\n"
                   "  datasource-name: ordersDataSource\n  datasources.primary.create-schema: true\n"
                   "  key-generator: keys\n  operations.pay: {on-unknown: ask, outcome-resolver: bankResolver}\n")
        for command in ("migrate up", "doctor", "records list"):
            self.nebis(*command.split())
        self.assertEqual([file.name for file in self.folder.glob("*.db")], ["orders.db"])

    def test_files_of_other_programs_keep_their_store(self) -> None:
        database = "spring.datasource: {url: 'jdbc:mysql://db/shop', username: shop}\n"
        self.write(database + "nebis.idempotent.gateway.upstream: http://127.0.0.1:1\n")
        self.shows("primary.path: nebis.db")
        self.write(database + "spring.data.redis.host: ${UNSET}\nnebis.idempotent.datasources.primary.path: own.db\n")
        self.shows("primary.path: own.db", "UNSET")
        self.write(database)
        self.write("", "nebis.db")
        self.shows("primary.path: nebis.db", "--config spring:application.yml")
        self.config = "spring:application.yml"
        self.shows("primary.driver: mysql")

    def test_faults_name_their_place(self) -> None:
        self.config = "spring:application.yml"
        for text, message in {
            "spring.datasource.url: ${SHOP_URL}": "SHOP_URL",
            "spring.datasource.url: ${a}\na: ${spring.datasource.url}": "circular",
            "spring.datasource: {url: 'jdbc:mysql://db/a', password: ENC(abc)}": "SPRING_DATASOURCE_PASSWORD",
            "spring.config.import: optional:nacos:shop.yml": "no URL",
            "nebis.idempotent.tabel-name: a": "table-name",
            "a: &a [*a]": "nested",
            "a: [": "invalid YAML",
        }.items():
            with self.subTest(text):
                self.write(text)
                self.assertRegex(self.nebis("config", "check", code=5), "application.yml:.*" + message)


if __name__ == "__main__":
    unittest.main()
