// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.listener;

import io.nebis.spring.listener.kafka.KafkaFields;
import io.nebis.spring.listener.rabbit.RabbitFields;
import io.nebis.spring.listener.rocketmq.RocketMqFields;
import io.nebis.spring.support.PrivateField;
import io.nebis.spring.watch.SpringFields;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;

/** Looks up every private name that the starter uses. tests/spring/installed_test.py runs it with other versions. */
final class FieldCheck {
    private FieldCheck() { }

    public static void main(String[] arguments) throws IllegalAccessException {
        find().forEach(System.out::println);
    }

    /** Returns the names of the constants, or throws for one that the libraries lack. */
    static List<String> find() throws IllegalAccessException {
        List<String> found = new ArrayList<>();
        for (Class<?> fields : List.of(KafkaFields.class, RabbitFields.class, RocketMqFields.class,
                SpringFields.class)) {
            for (Field constant : fields.getDeclaredFields()) {
                if (constant.getType() == PrivateField.class) {
                    constant.setAccessible(true);
                    ((PrivateField) constant.get(null)).get(null);
                    found.add(fields.getSimpleName() + "." + constant.getName());
                }
            }
        }
        found.add(RabbitFields.invokeListener().getName());
        return found;
    }
}
