// SPDX-License-Identifier: Apache-2.0
package io.nebis.shop;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.nebis.spring.IdempotentContext;
import io.nebis.spring.IdempotentOutcomeResolver.Finding;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.springframework.boot.restclient.RestTemplateBuilder;
import org.springframework.stereotype.Service;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.reactive.function.client.WebClient;

/** A bank and a shipper behind one HTTP server. A process that will be killed uses the server of its parent. */
@Service
@SuppressWarnings("removal") // RestTemplate, which applications still use
public class Partners implements AutoCloseable {
    private final List<String> received = new CopyOnWriteArrayList<>();
    private final HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    private final Map<String, UnaryOperator<String>> clients;

    Partners(RestClient.Builder restClients, RestTemplateBuilder templates, WebClient.Builder webClients)
            throws IOException {
        server.createContext("/", exchange -> {
            received.add(exchange.getRequestURI().toString());
            exchange.getResponseHeaders().add("Connection", "close");
            exchange.sendResponseHeaders(200, 2);
            exchange.getResponseBody().write(new byte[] {'o', 'k'});
            exchange.close();
        });
        server.start();
        RestClient restClient = restClients.build();
        RestClient unseen = RestClient.create();
        RestTemplate template = templates.build();
        WebClient webClient = webClients.build();
        clients = Map.of("RestClient", url -> restClient.post().uri(url).retrieve().body(String.class),
                "unseen", url -> unseen.post().uri(url).retrieve().body(String.class),
                "RestTemplate", url -> template.postForObject(url, null, String.class),
                "WebClient", url -> webClient.post().uri(url).retrieve().bodyToMono(String.class).block());
    }

    public String url() {
        return System.getProperty("partners.url", "http://127.0.0.1:" + server.getAddress().getPort());
    }

    /** The reference may be a pattern. */
    public long count(String what, String reference) {
        return received.stream().filter(line -> line.matches("/" + what + "\\?" + reference + "&.*")).count();
    }

    /** Counts the charges of a provider that recognizes a repeated key. */
    public long countKeys(String reference) {
        return received.stream().filter(line -> line.matches("/keyed\\?" + reference + "&.*")).distinct().count();
    }

    void send(String what, String reference) {
        send("RestClient", what, reference, IdempotentContext.current().attempt().key());
    }

    void send(String client, String what, String reference, String key) {
        assertThat(clients.get(client).apply(url() + "/" + what + "?" + reference + "&" + key)).isEqualTo("ok");
    }

    Finding find(String what, String key) {
        return received.stream().anyMatch(line -> line.startsWith("/" + what) && line.endsWith("&" + key))
                ? Finding.happened(null) : Finding.didNotHappen();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
