// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.caller;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.engine.Sender;
import io.nebis.jni.Header;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VisitorTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            X-Forwarded-For | 192.0.2.1:4711, 192.0.2.2              | 192.0.2.1
            X-Forwarded-For | 2001:db8::1                            | 2001:db8::1
            Forwarded       | proto=https;For="[2001:db8::1]:4711"   | 2001:db8::1
            Forwarded       | proto=https, for=192.0.2.2             | 127.0.0.1
            x-real-ip       | 192.0.2.1                              | 192.0.2.1
            Via             | 192.0.2.1                              | 127.0.0.1
            """)
    void theAddressIsTheClients(String header, String value, String address) {
        Sender sender = new Sender(List.of(new Header(header, value)), null, "127.0.0.1", null);
        assertThat(Visitor.of(sender).address()).isEqualTo(address);
    }

    @Test
    void credentialsCountAsSessions() {
        List<Header> headers = List.of(new Header("Cookie", "lang=en; JSESSIONID=a; connect.sid=b; token="),
                new Header("Authorization", "c"), new Header("X-Auth-Token", "d"), new Header("Accept", "e"));
        assertThat(Visitor.of(new Sender(headers, null, "127.0.0.1", "a")).sessions())
                .containsExactly("a", "b", "c", "d");
    }
}
