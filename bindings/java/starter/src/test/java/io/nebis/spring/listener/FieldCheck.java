// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;

/** Looks up every private name that the listeners use. tests/spring/installed_test.py runs it with other versions. */
final class FieldCheck {
    private FieldCheck() { }

    public static void main(String[] arguments) throws IllegalAccessException {
        find().forEach(System.out::println);
    }

    /** Returns the names of the constants, or throws for one that the libraries lack. */
    static List<String> find() throws IllegalAccessException {
        List<String> found = new ArrayList<>();
        for (Class<?> broker : List.of(KafkaFields.class, RabbitFields.class, RocketMqFields.class)) {
            for (Field constant : broker.getDeclaredFields()) {
                if (constant.getType() == PrivateField.class) {
                    ((PrivateField) constant.get(null)).get(null);
                    found.add(broker.getSimpleName() + "." + constant.getName());
                }
            }
        }
        found.add(RabbitFields.invokeListener().getName());
        return found;
    }
}
