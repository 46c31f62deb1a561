// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

import java.util.List;

/** Is asked about an operation's abandoned requests, on threads of the engine. */
public abstract class NativeAbandonedCallback {
    /** See nebis_step_state in nebis.h. */
    public record StartedStep(String name, String item, Certainty certainty, Response response, boolean notStored) { }

    /** See nebis_abandoned in nebis.h. */
    public record Abandoned(String principal, String tenant, byte[] savedArguments, long ageMillis, boolean canResume,
                            List<StartedStep> steps) { }

    /** {@code call} is a new attempt of the request. Unless this method finishes it, the engine asks again later. */
    protected abstract void ask(Abandoned request, NativeCall call);

    /** The native library calls this method, and frees the call itself if it throws. */
    final byte[] call(int function, byte[] packed) {
        Unpacker in = new Unpacker(packed);
        NativeCall call = new NativeCall(in.number());
        Abandoned request = new Abandoned(in.text(), in.text(), in.bytes(), in.number(), in.flag(), readSteps(in));
        try (call) {
            ask(request, call);
        } catch (Throwable failure) {
            // The call is closed, and must not be freed twice. The engine asks again.
        }
        return null;
    }

    private static List<StartedStep> readSteps(Unpacker in) {
        StartedStep[] steps = new StartedStep[in.integer()];
        for (int i = 0; i < steps.length; i++) {
            steps[i] = new StartedStep(in.text(), in.text(), Certainty.values()[in.integer()], in.response(),
                    in.flag());
        }
        return List.of(steps);
    }
}
