// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.value;

import io.nebis.engine.NativeOperation;
import io.nebis.engine.NativeValueCheck;
import io.nebis.jni.Response;
import io.nebis.spring.web.HttpValues;
import java.io.IOException;
import java.util.List;

/** Refuses what an operator has typed as a method's value, unless a retry would get just that. */
public final class SettledValueCheck extends NativeValueCheck {
    private static final int FIRST_NON_SUCCESS = 300;

    private final ValueCodec codec;
    private final boolean isStep;

    public SettledValueCheck(ValueCodec codec, boolean isStep) {
        this.codec = codec;
        this.isStep = isStep;
    }

    /** Tells the operators' tools what the method returns, and has the embedded dashboard ask this check. */
    public void declareFor(NativeOperation operation) {
        operation.declareValues(!codec.isVoid(), this);
        if (!codec.isVoid()) {
            operation.describeValues(ValueShape.withName(codec.bodyType()), HttpValues.isEntity(codec.valueClass()));
        }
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
            if (lost != null) {
                return "a retry would not get " + (lost.isEmpty() ? "this value" : lost) + remedy;
            }
            String missing = missingPart(response);
            return missing == null ? null : "the body lacks " + missing + remedy;
        } catch (IOException | RuntimeException e) {
            return "a retry could not read the body" + remedy;
        }
    }

    /** A retry would get null or zero for what is missing. A step can have returned null, and an entity no body. */
    private String missingPart(Response response) throws IOException {
        List<String> fields = ValueShape.fieldNames(codec.bodyType());
        String text = response.text().strip();
        if (fields.isEmpty() || text.isEmpty() && HttpValues.isEntity(codec.valueClass())) {
            return null;
        }
        if (text.isEmpty() || text.equals("null")) {
            return isStep ? null : "a value";
        }
        return text.matches("\\{\\s*}") ? "all fields" : codec.missingField(response.body(), fields);
    }
}
