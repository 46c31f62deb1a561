// SPDX-License-Identifier: Apache-2.0
package io.nebis.coroutines

import java.net.URI
import java.net.http.HttpClient
import java.net.http.HttpRequest
import java.net.http.HttpResponse
import java.time.Duration
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.ValueSource
import org.springframework.http.HttpStatus
import org.springframework.web.server.ResponseStatusException

class ControllersTest {
    private val work = Work()

    private fun post(stack: String, path: String, count: Int = 1, tenant: String = "1",
                     id: String = work.id): HttpResponse<String> {
        val port = (if (stack == "mvc") App.mvc else App.webFlux).environment.getProperty("local.server.port")
        val request = HttpRequest.newBuilder(URI("http://127.0.0.1:$port$path")).timeout(Duration.ofMinutes(1))
            .headers("Content-Type", "application/json", "Idempotency-Key", id, "Tenant-Id", tenant)
            .POST(HttpRequest.BodyPublishers.ofString("""{"id": "$id", "count": $count}"""))
        return CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString())
    }

    private fun assertReplayed(stack: String, path: String, status: Int) {
        val (first, second) = List(2) { post(stack, path) }
        assertThat(listOf(first.statusCode(), second.statusCode())).describedAs(second.body()).containsOnly(status)
        assertThat(second.body()).isEqualTo(first.body())
        assertThat(second.headers().allValues("X-Receipt")).isEqualTo(first.headers().allValues("X-Receipt"))
        assertThat(work.runs).hasValue(1)
    }

    @ParameterizedTest
    @ValueSource(strings = ["webflux", "mvc"])
    fun aResponseIsReplayedToItsCaller(stack: String) {
        assertReplayed(stack, "/orders", 201)
        assertThat(post(stack, "/orders").headers().firstValue("Idempotency-Replayed")).contains("true")
        assertThat(post(stack, "/orders", count = 2).statusCode()).isEqualTo(422)
        assertThat(post(stack, "/orders", tenant = "2").body()).isNotEqualTo(post(stack, "/orders").body())
    }

    @ParameterizedTest
    @ValueSource(strings = ["webflux", "mvc"])
    fun aFunctionWithoutAValueRunsOnce(stack: String) = assertReplayed(stack, "/clicks", 204)

    @ParameterizedTest
    @ValueSource(strings = ["webflux", "mvc"])
    fun aServiceIsProtectedBehindAController(stack: String) = assertReplayed(stack, "/service", 200)

    @ParameterizedTest
    @ValueSource(strings = ["webflux", "mvc"])
    fun aRetryThatTheFirstCallMadeInvalidIsReplayed(stack: String) {
        assertReplayed(stack, "/signups", 200)
        val used = Work().apply { runs.incrementAndGet() }
        assertThat(post(stack, "/signups", id = used.id).statusCode()).isEqualTo(400)
    }

    @ParameterizedTest
    @ValueSource(strings = ["webflux", "mvc"])
    fun anExceptionKeepsTheKey(stack: String) {
        work.body = { throw ResponseStatusException(HttpStatus.BAD_GATEWAY) }
        assertThat(post(stack, "/orders").statusCode()).isEqualTo(502)
        assertThat(post(stack, "/orders").body()).contains("problem:outcome-unknown")
        assertThat(work.runs).hasValue(1)
    }

    @Test
    fun aServiceSeesItsWebFluxCallerOnAnyDispatcher() {
        assertReplayed("webflux", "/personal", 200)
        assertThat(post("webflux", "/personal", tenant = "2").statusCode()).isEqualTo(200)
        assertThat(work.runs).hasValue(2)
    }

    private companion object {
        val CLIENT: HttpClient = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()
    }
}
