// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine;

import io.nebis.engine.foreign.Callback;
import io.nebis.engine.foreign.Callbacks;
import io.nebis.engine.foreign.Layout;
import io.nebis.engine.foreign.Memory;
import io.nebis.engine.foreign.Struct;
import io.nebis.jni.Certainty;
import io.nebis.jni.Response;
import java.util.List;
import java.util.stream.IntStream;

/** Is asked about an operation's abandoned requests, on threads of the engine. */
public abstract class NativeAbandonedCallback {
    /** See nebis_step_state in nebis.h. */
    public record StartedStep(String name, String item, Certainty certainty, Response response, boolean notStored) { }

    /** See nebis_abandoned in nebis.h. */
    public record Abandoned(String principal, String tenant, byte[] savedArguments, long ageMillis, boolean canResume,
                            List<StartedStep> steps) { }

    /** {@code call} is a new attempt of the request. Unless this method finishes it, the engine asks again later. */
    protected abstract void ask(Abandoned request, NativeCall call);

    /** After a failure, the engine asks again. */
    final long addTo(Callbacks callbacks) {
        return callbacks.add(Callback.ABANDONED_CALLBACK, in -> {
            try (NativeCall call = new NativeCall(in[2])) {
                ask(read(Layout.ABANDONED.at(in[1])), call);
            }
            return 0;
        });
    }

    private static Abandoned read(Struct abandoned) {
        Struct request = abandoned.follow("request", Layout.REQUEST);
        List<StartedStep> steps = IntStream.range(0, abandoned.count("steps"))
                .mapToObj(i -> Layout.STEP_STATE.at(Memory.read(abandoned.array("steps"), i)))
                .map(step -> new StartedStep(step.text("name"), step.text("item"),
                        Certainty.values()[step.integer("certainty")], step.response("response").toResponse(),
                        step.flag("not_stored"))).toList();
        return new Abandoned(request.text("principal"), request.text("tenant"), request.bytes("saved_arguments"),
                abandoned.number("age_millis"), abandoned.flag("can_resume"), steps);
    }
}
