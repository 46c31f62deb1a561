// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.nebis.bench.Orders.Order;
import io.nebis.bench.Orders.Receipt;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.function.Function;

/** Sends orders to one path of a controller. It blocks, and the JDK keeps its connections open. */
final class HttpOrders implements Function<Order, Receipt> {
    private static final ObjectMapper JSON = new ObjectMapper();

    static {
        System.setProperty("http.maxConnections", String.valueOf(Load.THREADS));
        System.setProperty("sun.net.http.retryPost", "false");
    }

    private final URI address;

    HttpOrders(int port, String path) {
        address = URI.create("http://127.0.0.1:" + port + path);
    }

    @Override
    public Receipt apply(Order order) {
        try {
            return JSON.readValue(post(order.number(), "application/json", JSON.writeValueAsBytes(order)),
                    Receipt.class);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    byte[] post(String key, String contentType, byte[] content) {
        try {
            HttpURLConnection connection = (HttpURLConnection) address.toURL().openConnection();
            connection.setDoOutput(true);
            connection.setRequestProperty("Content-Type", contentType);
            connection.setRequestProperty("Accept", "application/json");
            connection.setRequestProperty("Idempotency-Key", key);
            try (OutputStream body = connection.getOutputStream()) {
                body.write(content);
            }
            try (InputStream body = connection.getInputStream()) {
                return body.readAllBytes();
            }
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
