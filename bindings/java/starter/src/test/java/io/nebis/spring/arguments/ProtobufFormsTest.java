// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.arguments;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.SourceCodeInfo.Location;
import com.google.protobuf.Message;
import com.google.protobuf.Struct;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.Value;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;

/** Records store the hashes of these forms. */
class ProtobufFormsTest {
    private static final UnknownFieldSet.Field SEVEN = UnknownFieldSet.Field.newBuilder().addVarint(7).build();
    /** Its unknown fields have the number of a known one, one between two, and one after all. */
    private static final Location LOCATION = Location.newBuilder().addPath(1).addPath(2).setLeadingComments("a")
            .addLeadingDetachedComments("b").setUnknownFields(
                    UnknownFieldSet.newBuilder().addField(9, SEVEN).addField(5, SEVEN).addField(3, SEVEN).build())
            .build();
    private static final Struct MAP = Struct.newBuilder().putFields("b", Value.newBuilder().setBoolValue(true).build())
            .putFields("a", Value.newBuilder().setNumberValue(-2.5).build()).build();

    @Test
    void bytesAreInTheOrderOfNumbersAndKeys() throws IOException {
        assertThat(bytes(LOCATION)).isEqualTo("0a020102" + "1a0161" + "1807" + "2807" + "320162" + "4807");
        assertThat(bytes(MAP)).isEqualTo("0a0e0a016112091100000000000004c0" + "0a070a016212022001");
    }

    @Test
    void bytesLeaveOutNoise() throws IOException {
        assertThat(bytes(LOCATION, "/path/0", "/@unknown")).isEqualTo("0a0102" + "1a0161" + "320162");
        assertThat(bytes(LOCATION, "/path/*", "/leading_comments")).isEqualTo("1807" + "2807" + "320162" + "4807");
        assertThat(bytes(MAP, "/fields/a")).isEqualTo("0a070a016212022001");
    }

    @Test
    void fieldsAreInTheOrderOfTheirNames() throws IOException {
        assertThat(fields(LOCATION)).isEqualTo("""
                {"m":{"@unknown":"GAcoB0gH","leading_comments":"a","leading_detached_comments":["b"],"path":[1,2]}}""");
        assertThat(fields(MAP)).isEqualTo("""
                {"m":{"fields":{"a":{"number_value":"-0x1.4p1"},"b":{"bool_value":true}}}}""");
    }

    @Test
    void aRealNumberHasTheTextThatTheJdkGivesIt() {
        Random random = new Random(1);
        DoubleStream edges = DoubleStream.of(0, -0.0, 1, -2, Double.MIN_VALUE, Double.MIN_NORMAL, Double.MAX_VALUE,
                Double.NaN, Double.NEGATIVE_INFINITY);
        DoubleStream others = random.longs(10_000).map(bits -> bits & -1L << random.nextInt(64))
                .mapToDouble(Double::longBitsToDouble);
        DoubleStream.concat(edges, others)
                .forEach(number -> assertThat(ProtobufFields.hexText(number)).isEqualTo(Double.toHexString(number)));
    }

    private static String bytes(Message message, String... noise) throws IOException {
        return HexFormat.of().formatHex(ProtobufBytes.of(message, Noise.of(List.of(noise)), (inner, own) -> { }));
    }

    private static String fields(Message message) throws IOException {
        ArgumentJson json = new ArgumentJson();
        json.tree(message); // the other writers exist once it has met a message
        return new String(json.byMessageFields().write(new String[] {"m"}, new boolean[] {true},
                new Object[] {message}), UTF_8);
    }
}
