// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.declare.ExpressionFit;
import io.nebis.spring.declare.FailureExpression;
import io.nebis.spring.key.ExpressionContext;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.core.ResolvableType;
import org.springframework.http.ResponseEntity;
import org.springframework.util.ReflectionUtils;

class FailureExpressionTest {
    enum State { PAID, DECLINED }

    record Envelope<T>(int code, boolean success, T data) { }

    record TextCode(String code, State state) { }

    static class MapEnvelope extends HashMap<String, Object> {
        private static final long serialVersionUID = 1L;
    }

    interface Types {
        Envelope<TextCode> envelope();

        ResponseEntity<Envelope<String>> entity();

        ResponseEntity<?> anyEntity();

        TextCode text();

        MapEnvelope ownMap();

        Map<String, Object> map();

        Object any();

        String view();

        boolean flag();

        int count();

        Optional<String> optional();

        List<String> list();
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '"', textBlock = """
            envelope; #result.code != 200
            envelope; !#result.success or #result.data.state.name() == 'DECLINED'
            envelope; #result?.code() >= 400L
            entity; #result.code != 200
            entity; #result.body.code != 200
            anyEntity; #result.statusCode.is3xxRedirection()
            text; #result.code != '200'
            ownMap; #result.code != 200
            ownMap; #result['code'] != 200
            view; #result == 'form' || #result.startsWith('error')
            view; #result instanceof T(java.util.Map) and #result.code != 200
            flag; !#result
            count; #result == 0
            optional; #result.empty
            list; #result.isEmpty()
            any; #result == null
            """)
    void fits(String method, String text) {
        assertThat(expression(method, text).fit().isCertain()).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"any", "anyEntity", "map"})
    void onlyAValueShowsWhetherItFits(String method) {
        ExpressionFit fit = expression(method, "#result.code != 200").fit();
        assertThat(fit.problem()).isNull();
        assertThat(fit.isCertain()).isFalse();
    }

    @ParameterizedTest
    @CsvSource(delimiter = ';', quoteCharacter = '"', textBlock = """
            view; #result.code != 200; String has no public 'code'
            list; #result.code != 200; List has no public 'code'
            text; #result.code != 200; #result.code is String, but 200 is Integer
            text; #result.state != 'PAID'; compare an enum's name()
            envelope; #result.data.cod != 'x'; TextCode has no public 'cod'
            envelope; #result.code; not true or false
            envelope; !#result; not true or false
            envelope; result.code != 200; the value is named #result
            envelope; #r.code != 200; the value is named #result
            """)
    void doesNotFit(String method, String text, String problem) {
        assertThat(expression(method, text).fit().problem()).contains(problem);
    }

    @Test
    void readsTheBodyOrTheEntity() {
        for (String text : List.of("#result.code != 200", "#result.body.code != 200")) {
            FailureExpression expression = expression("entity", text);
            assertThat(expression.isFailure(ResponseEntity.ok(new Envelope<>(500, false, "")), true)).isTrue();
            assertThat(expression.isFailure(ResponseEntity.ok(new Envelope<>(200, true, "")), true)).isFalse();
            assertThat(expression.isFailure(ResponseEntity.ok().build(), true)).isFalse();
        }
    }

    @Test
    void anUnknownClassIsNamed() {
        expression("any", "#result instanceof T(String) or #result instanceof T(java.util.Map)").requireKnownTypes();
        FailureExpression copied = expression("envelope", "#result instanceof T(shop.R) and #result.code != 200");
        assertThatThrownBy(copied::requireKnownTypes).hasMessageContaining("T(shop.R), but there is no such class");
    }

    @Test
    void invalidTextIsRefusedWithAnExample() {
        assertThatThrownBy(() -> expression("envelope", "#result.code <> 200")).hasMessageContaining("such as");
    }

    @ParameterizedTest
    @CsvSource(quoteCharacter = '"', value = {"entity,!#result.success", "text,#result.code != '200'",
        "ownMap,#result.code != 200", "flag,!#result", "view,none", "any,none"})
    void theExampleFitsTheType(String method, String example) {
        assertThat(FailureExpression.example(type(method))).isEqualTo(example);
    }

    private static FailureExpression expression(String method, String text) {
        return new FailureExpression(text, type(method), "pay", ExpressionContext.of(new DefaultListableBeanFactory()));
    }

    private static ResolvableType type(String method) {
        return ResolvableType.forMethodReturnType(ReflectionUtils.findMethod(Types.class, method));
    }
}
