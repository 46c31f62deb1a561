// SPDX-License-Identifier: Apache-2.0
package io.nebis.coroutines

import io.nebis.spring.IdempotentContext
import io.nebis.spring.IdempotentException
import io.nebis.spring.IdempotentRecords
import io.nebis.spring.StepFault
import java.time.Duration
import kotlin.coroutines.coroutineContext
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.launch
import kotlinx.coroutines.reactor.ReactorContext
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withContext
import org.assertj.core.api.Assertions.assertThat
import org.awaitility.Awaitility.await
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.Timeout
import org.springframework.r2dbc.core.DatabaseClient
import org.springframework.r2dbc.core.await
import org.springframework.transaction.reactive.TransactionalOperator
import org.springframework.transaction.reactive.executeAndAwait

@Timeout(120)
class ServicesTest {
    private val payments = App.webFlux.getBean(Payments::class.java)
    private val database = App.webFlux.getBean(DatabaseClient::class.java)
    private val work = Work()
    private val order = Order(work.id)

    private suspend fun insert() = database.sql("insert into suspended values (:id)").bind("id", work.id).await()

    private fun rows() = database.sql("select from suspended where id = :id").bind("id", work.id).map { _ -> 1 }.all()
        .count().block()!!

    /** Returns the value, the code of a refusal, or the message of another exception. */
    private fun outcome(call: suspend () -> Any?): Any? = try {
        runBlocking { call() }
    } catch (refusal: IdempotentException) {
        refusal.problem
    } catch (failure: Exception) {
        failure.message
    }

    @Test
    fun aValueIsReplayedWithItsType() {
        val first = runBlocking { payments.pay(order) }
        assertThat(first).hasSize(1).isEqualTo(runBlocking(Dispatchers.IO) { payments.pay(order) })
        assertThat(outcome { payments.pay(order.copy(count = 2)) }).isEqualTo("mismatch")
        assertThat(work.runs).hasValue(1)
    }

    @Test
    fun nullAndUnitAreReplayed() {
        work.body = { null }
        repeat(2) {
            assertThat(outcome { payments.pay(order) }).isNull()
            runBlocking { payments.note(work.id) }
        }
        assertThat(work.runs).hasValue(2)
    }

    @Test
    fun anExceptionOfAnExternalFunctionKeepsTheKey() {
        work.body = { throw java.io.IOException("no reply") }
        assertThat(outcome { payments.pay(order) }).isEqualTo("no reply")
        assertThat(outcome { payments.pay(order) }).isEqualTo("outcome-unknown")
    }

    @Test
    fun theAttemptIsInTheCoroutineContext() {
        work.body = {
            val running = coroutineContext[ReactorContext]!!.context.get(IdempotentContext::class.java)
            if (running.attempt().number() == 1) running.markNotExecuted()
            "attempt ${running.attempt().number()}"
        }
        assertThat(List(3) { runBlocking { payments.pay(order)!![0].number } })
            .containsExactly("attempt 1", "attempt 2", "attempt 2")
    }

    @Test
    fun aWriteOnAnotherDispatcherIsSeen() {
        work.body = { error("refused") }
        assertThat(outcome { payments.note(work.id) }).isEqualTo("refused")
        work.body = {
            withContext(Dispatchers.IO) { insert() }
            error("failed after a write")
        }
        repeat(2) { assertThat(outcome { payments.note(work.id) }).isEqualTo("failed after a write") }
        assertThat(work.runs).hasValue(2)
    }

    @Test
    fun aRollbackOrADeclaredFailureFreesTheKey() {
        work.body = {
            insert()
            error("refused")
        }
        assertThat(outcome { payments.book(work.id) }).isEqualTo("refused")
        work.body = { null }
        assertThat(outcome { payments.book(work.id) }).isEqualTo(Receipt(500, null))
        work.body = {
            insert()
            unique()
        }
        runBlocking {
            App.webFlux.getBean(TransactionalOperator::class.java).executeAndAwait {
                payments.book(work.id)
                it.setRollbackOnly()
            }
        }
        assertThat(outcome { payments.book(work.id) }).isInstanceOf(Receipt::class.java)
            .isEqualTo(outcome { payments.book(work.id) })
        assertThat(work.runs).hasValue(4)
        assertThat(rows()).isEqualTo(1)
    }

    @Test
    fun aCancelledCallerDoesNotStopTheWork() {
        val started = CompletableDeferred<Unit>()
        val result = CompletableDeferred<String>()
        work.body = {
            started.complete(Unit)
            result.await()
        }
        runBlocking {
            val caller = launch { payments.pay(order) }
            started.await()
            caller.cancelAndJoin()
        }
        result.complete("late")
        await().atMost(PATIENCE).until { outcome { payments.pay(order) } == listOf(Receipt(200, "late")) }
        assertThat(work.runs).hasValue(1)
    }

    @Test
    fun anAbandonedRequestIsResumedWithoutRepeatingItsStep() {
        val checkout = App.webFlux.getBean(Checkout::class.java)
        val receipt = Work { "receipt" }
        work.body = { "paid" }
        App.webFlux.getBean(IdempotentRecords::class.java).failStep("checkout.charge", StepFault.AFTER)
        assertThat(outcome { checkout.checkout(order, receipt.id) }).isNotEqualTo("paid receipt")
        await().atMost(PATIENCE).until { receipt.runs.get() > 0 }
        await().atMost(PATIENCE).until { outcome { checkout.checkout(order, receipt.id) } == "paid receipt" }
        assertThat(work.runs).hasValue(1)
    }

    private companion object {
        val PATIENCE: Duration = Duration.ofSeconds(60)
    }
}
