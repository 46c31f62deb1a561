// SPDX-License-Identifier: Apache-2.0
import io.nebis.engine.NativeEngine;
import java.util.List;

/** Opens an engine with the jar's own native library and the settings that are the arguments, and prints its health. */
final class OpenEngine {
    private OpenEngine() {
    }

    public static void main(String[] sets) {
        try (NativeEngine engine = NativeEngine.open(null, null, List.of(sets), 0)) {
            System.out.println(engine.health());
        }
    }
}
