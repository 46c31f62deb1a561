// SPDX-License-Identifier: Apache-2.0
package io.nebis.engine.foreign;

import static org.assertj.core.api.Assertions.assertThat;

import io.nebis.engine.library.NativeLibrary;
import java.io.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The C++ compiler compares the starter's description of the C API with the headers. */
class HeadersTest {
    private static final String PRELUDE = """
            #include <nebis/host_redis.h>
            #include <nebis/operators.h>
            #include <string_view>
            #include <type_traits>

            template <class T> constexpr char kind() {
                if constexpr (std::is_void_v<T>) return 'v';
                else if constexpr (std::is_pointer_v<T>) return 'p';
                else if constexpr (std::is_same_v<T, nebis_bytes>) return 'b';
                else if constexpr (std::is_same_v<T, nebis_response>) return 'r';
                else return !std::is_integral_v<T> && !std::is_enum_v<T> ? '?' : sizeof(T) == 4 ? 'i' : 'l';
            }
            template <class R, class... A> constexpr bool takes(R (*)(A...), std::string_view kinds) {
                const char own[] = {kind<R>(), kind<A>()..., 0};
                return kinds == own;
            }
            """;

    private static char kind(Type type) {
        return switch (type) {
            case VOID -> 'v';
            case INT -> 'i';
            case LONG -> 'l';
            case BYTES -> 'b';
            case RESPONSE -> 'r';
            case POINTER, OUT, NAME, OPTIONAL_NAME, NAMES, ARRAY -> 'p';
        };
    }

    private static String lower(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    private static String takes(String function, Type result, List<Type> parameters) {
        return "takes(%s, \"%s\")".formatted(function, Stream.concat(Stream.of(result), parameters.stream())
                .map(type -> String.valueOf(kind(type))).collect(Collectors.joining()));
    }

    private static String typeOf(Callback callback) {
        String owner = switch (callback) {
            case RESOLVER, ABANDONED_CALLBACK, VALUE_CHECK -> null;
            case IS_RUNNING, REVIEW, RESEND -> "nebis_dead_letters";
            case RELEASE -> "nebis_host_section";
            case BORROW, RUN, GIVE_BACK, RESUME -> "nebis_host_sql";
            case CONNECT, SEND, RECEIVE, CLOSE -> "nebis_host_redis";
        };
        return owner == null ? "nebis_" + lower(callback) : "decltype(%s::%s)".formatted(owner, lower(callback));
    }

    /** Returns the compiler's messages. */
    private static String compile(List<String> claims) throws Exception {
        Process compiler = new ProcessBuilder("c++", "-std=c++20", "-fsyntax-only", "-I../../c/include", "-xc++", "-")
                .redirectErrorStream(true).start();
        try (Writer source = compiler.outputWriter()) {
            source.write(PRELUDE);
            for (String claim : claims) {
                source.write("static_assert(%s, R\"(%s;)\");%n".formatted(claim, claim));
            }
        }
        String messages = compiler.inputReader().readAllAsString();
        assertThat(compiler.waitFor() == 0).as(messages).isEqualTo(messages.isEmpty());
        return messages;
    }

    @Test
    void everyStructureAndFunctionIsAsInTheHeaders() throws Exception {
        List<String> claims = new ArrayList<>(List.of("NEBIS_API_VERSION == " + NativeLibrary.API_VERSION));
        for (Layout layout : Layout.values()) {
            String struct = "nebis_" + lower(layout);
            claims.add("sizeof(%s) == %d".formatted(struct, layout.size));
            for (Layout.Member member : layout.members.values()) {
                claims.add("offsetof(%s, %s) == %d".formatted(struct, member.name(), member.offset()));
                claims.add("kind<decltype(%s::%s)>() == '%c'".formatted(struct, member.name(), kind(member.type())));
                if (member.type() == Type.ARRAY) {
                    claims.add("offsetof(%s, %s) == %d".formatted(struct, member.name().replaceAll("s$", "_count"),
                            member.offset() + Long.BYTES));
                }
            }
        }
        for (Api function : Api.values()) {
            claims.add(takes("nebis_" + lower(function), function.result, function.parameters));
        }
        for (Callback callback : Callback.values()) {
            claims.add(takes(typeOf(callback) + "{}", callback.result, callback.parameters));
        }
        assertThat(compile(claims)).isEmpty();
    }

    @Test
    void aWrongSignatureIsFound() throws Exception {
        assertThat(compile(List.of(takes("nebis_drain", Type.INT, List.of(Type.POINTER, Type.INT)))))
                .contains("nebis_drain");
    }

    @Test
    void theLibraryHasEveryFunction() {
        NativeLibrary.load();
        for (Api function : Api.values()) {
            assertThat(Linkage.downcall("nebis_" + lower(function), function.result, function.parameters)).isNotNull();
        }
    }
}
