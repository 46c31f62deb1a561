// SPDX-License-Identifier: Apache-2.0
package io.nebis.guide

import io.nebis.spring.Idempotent
import io.nebis.spring.Idempotent.Effects
import io.nebis.spring.Idempotent.Scope
import io.nebis.spring.IdempotentContext
import kotlin.coroutines.coroutineContext
import kotlinx.coroutines.reactor.ReactorContext
import org.springframework.stereotype.Service

data class Order(val id: String)

data class Receipt(val number: String)

interface Bank {
    suspend fun charge(order: Order, key: String?): Receipt
}

/** The manual's Kotlin snippet. */
@Service
class Payments(private val bank: Bank) {
    // [pay]
    @Idempotent(bizType = "pay", effects = Effects.EXTERNAL, keyExpression = "#order.id", scope = Scope.CALLER,
            recordExpireHours = 72)
    suspend fun pay(order: Order): Receipt {
        val running = coroutineContext[ReactorContext]?.context?.get(IdempotentContext::class.java)
        return bank.charge(order, running?.providerKey())
    }
    // [/pay]
}
