// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.nebis.example.shop.common.R;
import io.nebis.example.shop.order.Cart;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.mock.web.MockHttpServletResponse;

/** Orders of a client that keeps its key after 409 and 5xx, and takes a new one after a refusal. */
class KilledOrdersTest extends ShopFixture {
    private void orderUntilPaid(String firstKey, String card) {
        AtomicReference<String> key = new AtomicReference<>(firstKey);
        await().atMost(TIMEOUT).until(() -> {
            MockHttpServletResponse response = web.perform(request("ann", "/orders", new Cart("tea", card))
                    .header("Idempotency-Key", key.get())).andReturn().getResponse();
            if (response.getStatus() == 409 || response.getStatus() >= 500) {
                return false;
            }
            key.set(UUID.randomUUID().toString());
            return json.readValue(response.getContentAsByteArray(), R.class).code() == 200;
        });
    }

    private void assertPaidAndBooked(int orders) {
        assertThat(List.of((long) provider.amounts("charges").size(), number("SELECT COUNT(*) FROM orders"),
                number("SELECT COUNT(DISTINCT payment_id) FROM orders"), number("SELECT COUNT(*) FROM provider_calls")))
                .containsOnly((long) orders);
    }

    @Test
    void lostRepliesPayOnce() {
        orderUntilPaid("first", "lossy");
        assertPaidAndBooked(1);
    }

    @Test
    void aKillDuringAndAfterTheChargePaysOnce(@TempDir Path folder) throws Exception {
        Path log = folder.resolve("log");
        Process shop = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"), "-Djava.io.tmpdir=" + folder,
                "-Dnebis.library.path=" + System.getProperty("nebis.library.path"), KilledShop.class.getName(),
                "--provider.url=" + provider.url()).redirectErrorStream(true).redirectOutput(log.toFile()).start();
        try {
            await().atMost(TIMEOUT).until(() -> !shop.isAlive()
                    || Files.readString(log).contains(KilledShop.WAITS) && provider.amounts("charges").size() == 2);
        } finally {
            shop.destroyForcibly();
        }
        assertThat(shop.waitFor()).as(Files.readString(log)).isEqualTo(128 + 9);
        assertThat(number("SELECT COUNT(*) FROM orders")).isZero();
        KilledShop.CARDS.forEach(card -> orderUntilPaid(card, card));
        assertPaidAndBooked(2);
    }
}
