// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.nebis.spring.support.PrivateField;
import org.junit.jupiter.api.Test;

class PrivateFieldTest {
    private static final String OWNER = Container.class.getName();

    static class Container {
        private String renamed = "of the library";

        public void setHandler(String handler) {
            renamed = handler;
        }
    }

    static class OwnContainer extends Container {
        private final String renamed = "of the application";
    }

    @Test
    void theLibrariesHaveAllFields() throws IllegalAccessException {
        assertThat(FieldCheck.find()).contains("KafkaFields.RECOVERER", "RabbitFields.PREFETCH",
                "RocketMqFields.RPC_HOOK", "SpringFields.TASK_DECORATOR", "SpringFields.REST_FACTORY",
                "invokeListener");
    }

    @Test
    void aMissingFieldOrClassIsReported() {
        assertThatThrownBy(() -> PrivateField.of("handler", OWNER).get(new Container()))
                .hasMessageContainingAll(OWNER, "no field 'handler'");
        assertThatThrownBy(() -> PrivateField.of("handler", "org.example.Moved").get(new Container()))
                .hasMessageContaining("no class org.example.Moved");
    }

    @Test
    void anOptionalFieldMayBeMissingOnlyWithItsSetter() {
        assertThat(PrivateField.ofOptionalProperty("later", OWNER).get(new Container())).isNull();
        assertThatThrownBy(() -> PrivateField.ofOptionalProperty("handler", OWNER).get(new Container()))
                .hasMessageContaining("no field 'handler'");
    }

    @Test
    void onlyTheFieldOfTheLibraryIsRead() {
        PrivateField field = PrivateField.of("renamed", "org.example.Moved", OWNER);
        assertThat(field.get(new OwnContainer())).isEqualTo("of the library");
        assertThat(field.get("another class")).isNull();
    }
}
