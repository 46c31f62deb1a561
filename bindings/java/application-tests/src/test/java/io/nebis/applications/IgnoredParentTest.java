// SPDX-License-Identifier: Apache-2.0
package io.nebis.applications;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.nebis.spring.Idempotent;
import java.util.List;
import org.junit.jupiter.api.Test;

/** An entity's parent is often ignored, to break a cycle. It still tells two requests apart. */
class IgnoredParentTest {
    static class Owner {
        private final long id;

        Owner(long id) {
            this.id = id;
        }

        public long getId() {
            return id;
        }
    }

    static class Pet {
        public String name;
        @JsonIgnore
        public Owner owner;
    }

    static class Clinic {
        @Idempotent(effects = "external", window = "1h", settings = "on-finished=replay")
        public String add(Pet pet) {
            return App.unique();
        }
    }

    private final String name = App.unique();

    @Test
    void theSameChildOfAnotherParentIsNoRepeat() {
        try (App app = App.start(List.of(Clinic.class))) {
            Clinic clinic = app.bean(Clinic.class);
            assertThat(clinic.add(petOf(3))).isEqualTo(clinic.add(petOf(3)));
            assertThatThrownBy(() -> clinic.add(petOf(4))).hasFieldOrPropertyWithValue("problem", "mismatch");
        }
    }

    private Pet petOf(long owner) {
        Pet pet = new Pet();
        pet.name = name;
        pet.owner = new Owner(owner);
        return pet;
    }
}
