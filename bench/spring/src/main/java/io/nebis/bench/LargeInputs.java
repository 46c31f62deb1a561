// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import io.nebis.bench.Shipments.Address;
import io.nebis.bench.Shipments.Manifest;
import io.nebis.bench.Shipments.Parcel;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.LocalDate;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.util.function.ThrowingSupplier;

/** Measures the CPU time that Nebis adds for a large input beyond that for a small one, beside the least work. */
final class LargeInputs {
    /** Selects these measurements in {@code --contestants}. */
    static final String NAME = "large-inputs";
    /** By their kilobytes of JSON. */
    static final Map<Integer, Manifest> MANIFESTS = Map.of(1, manifest(1), 100, manifest(100), 1000, manifest(1000));

    private static final int PARCELS_PER_KILOBYTE = 4;
    private static final ObjectMapper JSON =
            new ObjectMapper().findAndRegisterModules().disable(SerializationFeature.WRITE_DATES_AS_TIMESTAMPS);

    /** The lists have one value for each round. */
    record Cost(String name, List<Double> addedMillis, List<Double> floorMillis, double aim) {
    }

    private LargeInputs() {
    }

    static List<Cost> measure(Shipments shipments, int port, Options options)
            throws IOException, InterruptedException, ExecutionException {
        byte[] body = JSON.writeValueAsBytes(MANIFESTS.get(1000));
        byte[] upload = form(10_000_000);
        Path file = Files.write(Files.createTempFile("nebis-bench", null), upload);
        Map<String, Runnable> all = new LinkedHashMap<>();
        all.put("step-small", () -> shipments.ship(newKey(), 1));
        all.put("step-100kb", () -> shipments.ship(newKey(), 100));
        all.put("step-100kb-floor", floor(() -> sha256().digest(JSON.writeValueAsBytes(MANIFESTS.get(100)))));
        all.put("step-1mb", () -> shipments.ship(newKey(), 1000));
        all.put("step-1mb-floor", floor(() -> sha256().digest(JSON.writeValueAsBytes(MANIFESTS.get(1000)))));
        for (String kind : List.of("plain", "protected")) {
            HttpOrders bodies = new HttpOrders(port, "/" + kind + "/body");
            HttpOrders uploads = new HttpOrders(port, "/" + kind + "/upload");
            byte[] small = JSON.writeValueAsBytes(MANIFESTS.get(1));
            all.put("small-" + kind, () -> bodies.post(newKey(), "application/json", small));
            all.put("body-1mb-" + kind, () -> bodies.post(newKey(), "application/json", body));
            all.put("upload-10mb-" + kind, () -> uploads.post(newKey(), "multipart/form-data; boundary=part", upload));
        }
        all.put("body-1mb-floor", floor(() -> List.of(JSON.readTree(body), sha256().digest(body))));
        all.put("upload-10mb-floor", floor(() -> {
            try (InputStream content = Files.newInputStream(file)) {
                return content.transferTo(new DigestOutputStream(OutputStream.nullOutputStream(), sha256()));
            }
        }));
        Map<String, List<Load.Turn>> turns;
        try {
            turns = Contest.alternate(all, 1, options);
        } finally {
            Files.delete(file);
        }

        Map<String, List<Double>> millis = new LinkedHashMap<>();
        turns.forEach((name, own) ->
                millis.put(name, own.stream().map(turn -> turn.cpuMicrosPerRequest() / 1e3).toList()));
        for (String name : List.of("small", "body-1mb", "upload-10mb")) {
            millis.put(name, minus(millis.get(name + "-protected"), millis.get(name + "-plain")));
        }
        return List.of(cost("step-100kb", "step-small", 5, millis), cost("step-1mb", "step-small", 5, millis),
                cost("body-1mb", "small", 2, millis), cost("upload-10mb", "small", 1.5, millis));
    }

    private static Cost cost(String name, String small, double aim, Map<String, List<Double>> millis) {
        return new Cost(name, minus(millis.get(name), millis.get(small)), millis.get(name + "-floor"), aim);
    }

    private static List<Double> minus(List<Double> some, List<Double> others) {
        return IntStream.range(0, some.size()).mapToObj(round -> some.get(round) - others.get(round)).toList();
    }

    private static Runnable floor(ThrowingSupplier<Object> work) {
        return work::get;
    }

    private static String newKey() {
        return UUID.randomUUID().toString();
    }

    private static MessageDigest sha256() throws NoSuchAlgorithmException {
        return MessageDigest.getInstance("SHA-256");
    }

    private static Manifest manifest(int kilobytes) {
        Random random = new Random(kilobytes);
        return new Manifest(Stream.generate(() -> new Parcel(new UUID(random.nextLong(), random.nextLong()),
                LocalDate.ofEpochDay(21_000 + random.nextInt(90)), BigDecimal.valueOf(random.nextInt(99_999), 2),
                random.nextInt(30_000), new Address("Zoë Li", "Mühlenweg " + random.nextInt(200), "杭州"),
                Set.of("fragile", "dock-" + random.nextInt(9)),
                Map.of("origin", "CH", "tariff", "0902." + random.nextInt(9999))))
                .limit((long) kilobytes * PARCELS_PER_KILOBYTE).toList());
    }

    private static byte[] form(int fileBytes) {
        byte[] content = new byte[fileBytes];
        new Random(fileBytes).nextBytes(content);
        return ("--part\r\nContent-Disposition: form-data; name=\"file\"; filename=\"scan.pdf\"\r\n\r\n"
                + new String(content, StandardCharsets.ISO_8859_1) + "\r\n--part--\r\n")
                .getBytes(StandardCharsets.ISO_8859_1);
    }
}
