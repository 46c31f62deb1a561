// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.notices;

import java.time.Duration;
import org.springframework.modulith.events.IncompleteEventPublications;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Delivers the events whose listener has failed or was interrupted. */
@Component
@EnableScheduling
class Redelivery {
    private final IncompleteEventPublications publications;

    Redelivery(IncompleteEventPublications publications) {
        this.publications = publications;
    }

    @Scheduled(fixedDelay = 60_000)
    void deliverAgain() {
        publications.resubmitIncompletePublicationsOlderThan(Duration.ofMinutes(1));
    }
}
