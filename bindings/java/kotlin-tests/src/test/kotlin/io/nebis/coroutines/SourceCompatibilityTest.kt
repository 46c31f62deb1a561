// SPDX-License-Identifier: Apache-2.0
package io.nebis.coroutines

import io.nebis.spring.*
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import org.springframework.context.annotation.*

/** This file stops compiling if a public name becomes ambiguous, or if Kotlin enforces the API's nullness marks. */
class SourceCompatibilityTest {
    @Scope("prototype")
    @Idempotent(effects = Idempotent.Effects.DATABASE, scope = Idempotent.Scope.PUBLIC)
    fun annotated() = Unit

    @Test
    fun constantsWorkBesideSpringsScope() {
        assertThat(javaClass.getMethod("annotated").getAnnotation(Idempotent::class.java).scope).isEqualTo("public")
    }

    @Test
    fun nullableValuesKeepTheirPlatformTypes() {
        val resolver: IdempotentCallerResolver = IdempotentCallerResolver { "ann" }
        val principal: String = resolver.principal()
        assertThat(principal).isEqualTo("ann")
    }
}
