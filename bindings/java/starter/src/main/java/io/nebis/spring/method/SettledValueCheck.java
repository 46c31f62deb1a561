// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.method;

import io.nebis.jni.NativeValueCheck;
import io.nebis.jni.Response;
import io.nebis.spring.json.ValueShape;
import io.nebis.spring.web.HttpValues;
import java.io.IOException;

/** Refuses what an operator has typed as a method's value, unless a retry would get just that. */
public final class SettledValueCheck extends NativeValueCheck {
    private static final int FIRST_NON_SUCCESS = 300;

    private final ValueCodec codec;

    public SettledValueCheck(ValueCodec codec) {
        this.codec = codec;
    }

    @Override
    protected String objection(Response response) {
        if (response.status() >= FIRST_NON_SUCCESS && !HttpValues.isEntity(codec.valueClass())) {
            return "the method's value has no status, so a retry would see a success; for an error, settle the "
                    + "request as refused";
        }
        if (codec.isVoid()) {
            return null;
        }
        String remedy = "; give the JSON of the method's return value, of the type "
                + codec.bodyType().getTypeName() + ", with all its fields: " + ValueShape.of(codec.bodyType())
                + ". If you do not know them, give no body; a retry then learns only that the request is done";
        try {
            codec.decode(response);
            String lost = codec.lostPart(response.body());
            return lost == null ? null : "a retry would not get " + (lost.isEmpty() ? "this value" : lost) + remedy;
        } catch (IOException | RuntimeException e) {
            return "a retry could not read the body" + remedy;
        }
    }
}
