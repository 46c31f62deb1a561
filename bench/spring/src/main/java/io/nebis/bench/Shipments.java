// SPDX-License-Identifier: Apache-2.0
package io.nebis.bench;

import io.nebis.spring.Idempotent;
import io.nebis.spring.IdempotentStep;
import java.math.BigDecimal;
import java.time.LocalDate;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.springframework.context.annotation.Import;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.multipart.MultipartFile;

/** Methods that take a large input and do nothing with it. */
@RestController
@Import(Shipments.Carrier.class)
public class Shipments {
    public record Manifest(List<Parcel> parcels) {
    }

    public record Parcel(UUID id, LocalDate due, BigDecimal value, int grams, Address to, Set<String> handling,
                         Map<String, String> customs) {
    }

    public record Address(String name, String street, String town) {
    }

    /** The step. */
    public static class Carrier {
        @IdempotentStep(value = "announce", effects = "external")
        public int announce(Manifest manifest) {
            return manifest.parcels().size();
        }
    }

    private final Carrier carrier;

    public Shipments(Carrier carrier) {
        this.carrier = carrier;
    }

    /** Only the step gets the manifest, so that the request itself is small. */
    @Idempotent(bizType = "ship", keyExpression = "#key", steps = "announce")
    public int ship(String key, int kilobytes) {
        return carrier.announce(LargeInputs.MANIFESTS.get(kilobytes));
    }

    @PostMapping("/plain/body")
    public int plainBody(@RequestBody Manifest manifest) {
        return manifest.parcels().size();
    }

    @PostMapping("/protected/body")
    @Idempotent(bizType = "body", keyFromHeader = "Idempotency-Key", effects = "external")
    public int body(@RequestBody Manifest manifest) {
        return manifest.parcels().size();
    }

    @PostMapping("/plain/upload")
    public long plainUpload(@RequestParam MultipartFile file) {
        return file.getSize();
    }

    @PostMapping("/protected/upload")
    @Idempotent(bizType = "upload", keyFromHeader = "Idempotency-Key", effects = "external")
    public long upload(@RequestParam MultipartFile file) {
        return file.getSize();
    }
}
