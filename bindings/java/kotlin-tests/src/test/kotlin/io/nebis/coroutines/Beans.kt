// SPDX-License-Identifier: Apache-2.0
package io.nebis.coroutines

import io.nebis.spring.AbandonedAction
import io.nebis.spring.AbandonedCallback
import io.nebis.spring.Idempotent
import io.nebis.spring.IdempotentStep
import jakarta.validation.Valid
import jakarta.validation.constraints.AssertTrue
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.delay
import kotlinx.coroutines.withContext
import org.springframework.context.annotation.Bean
import org.springframework.http.HttpStatus
import org.springframework.http.ResponseEntity
import org.springframework.stereotype.Service
import org.springframework.transaction.annotation.Transactional
import org.springframework.web.bind.annotation.PostMapping
import org.springframework.web.bind.annotation.RequestBody
import org.springframework.web.bind.annotation.ResponseStatus
import org.springframework.web.bind.annotation.RestController

data class Order(val id: String, val count: Int = 1)

data class Receipt(val code: Int, val number: String?)

/** Its id is valid until it has been used. */
data class Signup(val id: String) {
    @AssertTrue
    fun isUnused() = Work.ALL.getValue(id).runs.get() == 0
}

@Service
class Payments {
    @Idempotent(effects = "external", keyExpression = "#order.id")
    suspend fun pay(order: Order): List<Receipt>? = Work.run(order.id)?.let { listOf(Receipt(200, it)) }

    @Idempotent(effects = "database", keyExpression = "#id")
    suspend fun note(id: String) {
        Work.run(id)
    }

    @Idempotent(effects = "database", keyExpression = "#id", failureExpression = "#result.code != 200")
    @Transactional
    suspend fun book(id: String): Receipt = Work.run(id).let { Receipt(if (it == null) 500 else 200, it) }
}

@Service
class Personal {
    @Idempotent(effects = "external", keyExpression = "#id", scope = "caller")
    suspend fun pay(id: String) = Work.run(id)
}

@RestController
class PersonalShop(private val personal: Personal) {
    @PostMapping("/personal")
    suspend fun pay(@RequestBody order: Order) = withContext(Dispatchers.IO) { personal.pay(order.id) }
}

@RestController
class Shop(private val payments: Payments) {
    @PostMapping("/orders")
    @Idempotent(effects = "external", keyFromHeader = "Idempotency-Key", scope = "caller")
    suspend fun order(@RequestBody order: Order): ResponseEntity<Receipt> {
        delay(1)
        return ResponseEntity.status(201).header("X-Receipt", unique()).body(Receipt(200, Work.run(order.id)))
    }

    @PostMapping("/clicks")
    @ResponseStatus(HttpStatus.NO_CONTENT)
    @Idempotent(effects = "database", window = "1h")
    suspend fun click(@RequestBody order: Order) {
        Work.run(order.id)
    }

    @PostMapping("/service")
    suspend fun service(@RequestBody order: Order) = payments.pay(order)

    @PostMapping("/signups")
    @Idempotent(effects = "external", keyFromHeader = "Idempotency-Key")
    suspend fun signUp(@RequestBody @Valid signup: Signup) = Receipt(200, Work.run(signup.id))
}

@Service
class Bank {
    @IdempotentStep("charge", effects = "external", settings = ["lock-expire-millis=60s"])
    suspend fun charge(order: Order) = Work.run(order.id)
}

@Service
class Checkout(private val bank: Bank) {
    @Idempotent(bizType = "checkout", keyExpression = "#order.id", steps = ["charge"], onAbandoned = "resume",
        settings = ["lock-expire-millis=3s", "budget-millis=1500"])
    suspend fun checkout(order: Order, receipt: String) = bank.charge(order) + " " + Work.run(receipt)

    @Bean
    fun resume() = AbandonedCallback { AbandonedAction.RESUME }
}
