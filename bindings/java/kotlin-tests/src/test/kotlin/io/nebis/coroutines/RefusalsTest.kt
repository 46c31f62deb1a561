// SPDX-License-Identifier: Apache-2.0
package io.nebis.coroutines

import io.nebis.spring.Idempotent
import io.nebis.spring.IdempotentContext
import io.nebis.spring.IdempotentStep
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.flowOf
import kotlinx.coroutines.withContext
import org.assertj.core.api.Assertions.assertThatThrownBy
import org.junit.jupiter.api.Test
import org.springframework.boot.WebApplicationType
import org.springframework.context.annotation.Bean
import org.springframework.jdbc.datasource.SimpleDriverDataSource
import org.springframework.stereotype.Service

class RefusalsTest {
    @Service
    class Jdbc {
        @Bean
        fun dataSource() = SimpleDriverDataSource()

        @Idempotent(effects = "database", keyExpression = "#id")
        suspend fun save(id: String) = delay(id.length.toLong())
    }

    @Service
    class AsksThread {
        @Idempotent(effects = "external", keyExpression = "#id")
        suspend fun pay(id: String) = withContext(Dispatchers.IO) { id + IdempotentContext.current().attempt().key() }
    }

    @Service
    class Streams {
        @Idempotent(effects = "external", keyExpression = "#id")
        suspend fun items(id: String): Flow<String> = flowOf(id)
    }

    @Service
    class CallsItself {
        @Idempotent(keyExpression = "#id", steps = ["charge"])
        suspend fun checkout(id: String) = "paid " + charge(id)

        @IdempotentStep("charge", effects = "external")
        suspend fun charge(id: String) = id
    }

    @Service
    class UsesDefault {
        fun checkout(id: String) = prepare(id)

        private fun prepare(id: String) = pay(id)

        @Idempotent(effects = "external", keyExpression = "#id", scope = "public", recordExpireHours = 1)
        fun pay(id: String, cents: Long = 1) = id + cents
    }

    @Service
    class ReturnsResult {
        @Idempotent(effects = "external", keyExpression = "#id")
        suspend fun pay(id: String): Result<String> = Result.success(id)
    }

    private fun assertRefused(bean: Class<*>, reason: String, web: WebApplicationType = WebApplicationType.NONE) {
        assertThatThrownBy { App.builder(bean).web(web).properties("logging.level.root=off").run().close() }
            .hasStackTraceContaining(reason)
    }

    @Test
    fun jdbcCannotBeWatched() = assertRefused(Jdbc::class.java, "move @Idempotent to a function without suspend")

    @Test
    fun theThreadHasNoAttempt() = assertRefused(AsksThread::class.java, "use coroutineContext[ReactorContext]")

    @Test
    fun anMvcServiceCannotSeeItsCaller() =
        assertRefused(Personal::class.java, "annotate the controller instead", WebApplicationType.SERVLET)

    @Test
    fun aResultDoesNotSurviveTheProxy() = assertRefused(ReturnsResult::class.java, "use runCatching in the caller")

    @Test
    fun aFlowIsNotFollowed() = assertRefused(Streams::class.java, "goes on after it returns (Flow)")

    @Test
    fun aCallOnThisWithADefaultArgument() = assertRefused(UsesDefault::class.java, "checkout() calls this method")

    @Test
    fun aStepOnThisIsNotProtected() = assertRefused(CallsItself::class.java, "checkout() calls this step on 'this'")
}
