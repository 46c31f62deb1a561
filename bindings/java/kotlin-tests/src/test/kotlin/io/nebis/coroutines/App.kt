// SPDX-License-Identifier: Apache-2.0
package io.nebis.coroutines

import java.util.UUID
import java.util.concurrent.ConcurrentHashMap
import java.util.concurrent.atomic.AtomicInteger
import org.springframework.boot.Banner
import org.springframework.boot.WebApplicationType
import org.springframework.boot.autoconfigure.EnableAutoConfiguration
import org.springframework.boot.builder.SpringApplicationBuilder
import org.springframework.boot.reactor.netty.NettyReactiveWebServerFactory
import org.springframework.context.ConfigurableApplicationContext
import org.springframework.context.annotation.Bean
import org.springframework.r2dbc.core.DatabaseClient

val DATABASE = "postgresql://app:app-secret@${System.getenv("NEBIS_TEST_POSTGRES")}/postgres"

fun unique() = UUID.randomUUID().toString()

/** What the protected functions do for one id. By default, each run has a new value. */
class Work(@Volatile var body: suspend () -> String? = { unique() }) {
    val id = unique()
    val runs = AtomicInteger()

    init {
        ALL[id] = this
    }

    companion object {
        val ALL = ConcurrentHashMap<String, Work>()

        suspend fun run(id: String): String? {
            val work = ALL.getValue(id)
            work.runs.incrementAndGet()
            return work.body()
        }
    }
}

object App {
    @EnableAutoConfiguration
    class Defaults

    class Netty {
        @Bean
        fun server() = NettyReactiveWebServerFactory()
    }

    fun builder(vararg beans: Class<*>): SpringApplicationBuilder =
        SpringApplicationBuilder(*beans).sources(Defaults::class.java).web(WebApplicationType.NONE)
            .bannerMode(Banner.Mode.OFF).properties(
                "server.port=0", "server.address=127.0.0.1", "logging.level.root=warn",
                "spring.r2dbc.url=r2dbc:$DATABASE", "spring.r2dbc.pool.initial-size=1",
                "nebis.idempotent.service=shop", "nebis.idempotent.scope=public",
                "nebis.idempotent.record-expire-hours=24",
                "nebis.idempotent.datasources.primary.driver=memory", "nebis.idempotent.scheduler-interval-millis=100",
                "nebis.idempotent.lock-expire-millis=60s", "nebis.idempotent.budget-millis=20s")

    val webFlux: ConfigurableApplicationContext by lazy {
        builder(Netty::class.java, Payments::class.java, Shop::class.java, Checkout::class.java, Bank::class.java,
            Personal::class.java, PersonalShop::class.java, Results::class.java)
            .web(WebApplicationType.REACTIVE).run().also {
                it.getBean(DatabaseClient::class.java).sql("create table suspended (id text)").then().block()
            }
    }

    val mvc: ConfigurableApplicationContext by lazy {
        builder(Payments::class.java, Shop::class.java).web(WebApplicationType.SERVLET).run()
    }
}
