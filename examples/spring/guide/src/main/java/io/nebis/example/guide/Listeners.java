// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.guide;

import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.transaction.annotation.Transactional;

/** The snippet of the guide to listeners. */
class Listeners {
    @Autowired private Points points;

    interface Points {
        void add(String order);
    }

    // [kafka]
    @KafkaListener(topics = "orders", groupId = "points")
    @Transactional
    @Idempotent(bizType = "addPoints", effects = Effects.DATABASE)
    public void addPoints(String order) {
        points.add(order);
    }
    // [/kafka]
}
