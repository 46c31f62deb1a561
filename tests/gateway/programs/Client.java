import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;

/** Posts an order to each URL. HttpClient itself retries it, and offers an upgrade to h2c. */
class Client {
    public static void main(String[] urls) throws Exception {
        System.setProperty("jdk.httpclient.enableAllMethodRetry", "true");
        var client = HttpClient.newHttpClient();
        for (var url : urls) {
            var request = HttpRequest.newBuilder(URI.create(url))
                    .headers("Content-Type", "application/json", "Idempotency-Key", "k1")
                    .POST(HttpRequest.BodyPublishers.ofString("{\"item\":\"tea\"}"))
                    .build();
            var response = client.send(request, HttpResponse.BodyHandlers.ofString());
            var replayed = response.headers().firstValue("Idempotency-Replayed").orElse("");
            System.out.println(response.body() + " " + response.statusCode() + " " + replayed);
        }
    }
}
