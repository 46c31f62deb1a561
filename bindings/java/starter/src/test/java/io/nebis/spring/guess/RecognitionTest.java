// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.guess;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.spring.core.R;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpTimeoutException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** What counts as a returned failure and a lost reply. */
class RecognitionTest {
    record Coupon(int code, String message) { }

    record ApiResult(String code, String msg) {
        public static ApiResult success() {
            return new ApiResult("00000", "ok");
        }
    }

    @Test
    void envelopes() {
        assertThat(List.of(R.failed("low"), new ApiResult("A0400", "low"), Map.of("code", 500, "msg", "low"),
                Map.of("success", false, "message", "low"))).allMatch(Envelopes::isFailure);
        assertThat(List.of(R.ok(1), ApiResult.success(), Map.of("code", 1, "msg", "ok"), new Coupon(500, "gift"),
                Map.of("code", 500), new TreeMap<>(Map.of(1, 2)), "fail", false)).noneMatch(Envelopes::isFailure);
    }

    @Test
    void aBrokenChannelIsALostReplyInAnyLanguage() {
        IOException aborted = new IOException("连接已中止");
        assertThat(LostReplies.caused(aborted)).isFalse();
        aborted.setStackTrace(
                new StackTraceElement[] {new StackTraceElement("sun.nio.ch.SocketDispatcher", "read0", null, -2)});
        assertThat(LostReplies.caused(aborted)).isTrue();
    }

    @Test
    void lostReplies() {
        assertThat(List.of(new SocketTimeoutException(), new HttpTimeoutException(""), new SocketException()))
                .allMatch(cause -> LostReplies.caused(new RuntimeException(cause)));
        assertThat(List.of(new ConnectException(), new HttpConnectTimeoutException(""),
                new SQLException(new SocketTimeoutException())))
                .noneMatch(cause -> LostReplies.caused(new RuntimeException(cause)));
    }
}
