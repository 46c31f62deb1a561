// SPDX-License-Identifier: Apache-2.0
package io.nebis.coroutines

import io.nebis.spring.*
import kotlin.reflect.typeOf
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import org.springframework.context.annotation.*

/** This file stops compiling if a public name becomes ambiguous. */
class SourceCompatibilityTest {
    @Scope("prototype")
    @Idempotent(effects = Idempotent.Effects.DATABASE, scope = Idempotent.Scope.PUBLIC)
    fun annotated() = Unit

    @Test
    fun constantsWorkBesideSpringsScope() {
        assertThat(javaClass.getMethod("annotated").getAnnotation(Idempotent::class.java).scope).isEqualTo("public")
    }

    @Test
    fun kotlinKnowsWhichValuesMayBeNull() {
        val resolver = IdempotentCallerResolver { "ann" }
        assertThat(typeOfValue(resolver.principal())).isEqualTo(typeOf<String?>())
    }

    private inline fun <reified T> typeOfValue(@Suppress("UNUSED_PARAMETER") value: T) = typeOf<T>()
}
