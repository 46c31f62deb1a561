// SPDX-License-Identifier: Apache-2.0
package io.nebis.coroutines

import io.nebis.spring.Idempotent
import java.util.concurrent.CompletableFuture
import kotlinx.coroutines.reactor.mono
import kotlinx.coroutines.runBlocking
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.Timeout
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.ValueSource
import org.springframework.stereotype.Service
import reactor.core.publisher.Mono

data class Declined(val code: Int) : RuntimeException("declined")

private suspend fun receipt(id: String) = runCatching { Receipt(200, Work.run(id)) }

@Service
class Results {
    @Idempotent(effects = "external", keyExpression = "#id")
    fun blocking(id: String): Result<Receipt> = runBlocking { receipt(id) }

    @Idempotent(effects = "external", keyExpression = "#id")
    fun future(id: String): CompletableFuture<Result<Receipt>> = mono { receipt(id) }.toFuture().thenApply { it!! }

    @Idempotent(effects = "database", keyExpression = "#id", failureExpression = "none")
    fun booking(id: String): Mono<Result<Receipt>> = mono { receipt(id) }
}

@Timeout(120)
class ResultsTest {
    private val results = App.webFlux.getBean(Results::class.java)
    private val work = Work()

    private fun call(kind: String): Result<Receipt> = when (kind) {
        "blocking" -> results.blocking(work.id)
        else -> results.future(work.id).get()
    }

    private fun replays(kind: String) = List(2) { call(kind) }.toSet()

    @ParameterizedTest
    @ValueSource(strings = ["blocking", "future"])
    fun aFailureStaysAFailure(kind: String) {
        work.body = { throw Declined(51) }
        assertThat(replays(kind)).isEqualTo(setOf(Result.failure<Receipt>(Declined(51))))
        assertThat(work.runs).hasValue(1)
    }

    @ParameterizedTest
    @ValueSource(strings = ["blocking", "future"])
    fun aSuccessKeepsItsType(kind: String) {
        work.body = { "A1" }
        assertThat(replays(kind)).isEqualTo(setOf(Result.success(Receipt(200, "A1"))))
        assertThat(work.runs).hasValue(1)
    }

    @Test
    fun aFailureWithoutAWriteFreesTheKey() {
        work.body = { throw Declined(51) }
        assertThat(results.booking(work.id).block()!!.isFailure).isTrue()
        work.body = { "A1" }
        repeat(2) { assertThat(results.booking(work.id).block()!!.getOrNull()).isEqualTo(Receipt(200, "A1")) }
        assertThat(work.runs).hasValue(2)
    }
}
