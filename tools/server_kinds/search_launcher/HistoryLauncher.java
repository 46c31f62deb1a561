// SPDX-License-Identifier: Apache-2.0
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.StringJoiner;
import org.opensearch.index.shard.IndexShard;
import org.opensearch.index.translog.Translog;
import org.opensearch.indices.IndicesService;

/**
 * Runs an OpenSearch node that also shows its durable writes, for the torture's checker.
 * On the port 10000 above its own, GET /INDEX/N returns those of the first shard from sequence number N on.
 */
class HistoryLauncher {
    private static final int PAGE_SIZE = 5000;

    public static void main(String[] arguments) throws Exception {
        Launcher node = new Launcher(arguments);
        IndicesService indices = node.injector().getInstance(IndicesService.class);
        int port = node.settings().getAsInt("http.port", 0) + 10000;
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
        server.createContext("/", exchange -> {
            try {
                String[] path = exchange.getRequestURI().getPath().split("/");
                var index = indices.clusterService().state().metadata().index(path[1]).getIndex();
                reply(exchange, 200, writes(indices.indexServiceSafe(index).getShard(0), Long.parseLong(path[2])));
            } catch (IOException | RuntimeException failure) {
                reply(exchange, 503, failure.toString());
            }
        });
        node.start();
        server.start();
    }

    private static String writes(IndexShard shard, long first) throws IOException {
        shard.readAllowed();
        long last = Math.min(shard.getLastKnownGlobalCheckpoint(), first + PAGE_SIZE);
        StringJoiner list = new StringJoiner(",", "[", "]");
        if (last < first) {
            return list.toString();
        }
        try (Translog.Snapshot snapshot = shard.newChangesSnapshot("history", first, last, true, true)) {
            for (Translog.Operation next = snapshot.next(); next != null; next = snapshot.next()) {
                if (next instanceof Translog.Index write) {
                    list.add("{\"id\":\"" + write.id() + "\",\"document\":" + write.source().utf8ToString() + "}");
                } else {
                    String id = next instanceof Translog.Delete delete ? delete.id() : "";
                    list.add("{\"id\":\"" + id + "\",\"document\":{}}");
                }
            }
        }
        return list.toString();
    }

    private static void reply(HttpExchange exchange, int status, String text) throws IOException {
        byte[] body = text.getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }
}
