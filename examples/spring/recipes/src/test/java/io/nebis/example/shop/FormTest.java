// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.jsonPath;
import static org.springframework.test.web.servlet.result.MockMvcResultMatchers.status;

import io.nebis.example.shop.common.R;
import java.util.List;
import org.junit.jupiter.api.Test;

class FormTest extends ShopFixture {
    private R<?> add(String user, String street) throws Exception {
        return send(post("/addresses").sessionAttr("userId", user).param("street", street));
    }

    private long addresses() {
        return number("SELECT COUNT(*) FROM addresses");
    }

    @Test
    void fiveClicksAddOneAddressAndAllGetItsId() throws Exception {
        List<R<?>> responses = fiveAtOnce(() -> add("ann", "High Street"));
        assertThat(responses).containsOnly(R.ok(jdbc.queryForObject("SELECT id FROM addresses", String.class)));
    }

    @Test
    void anotherUserAddsTheSameStreet() throws Exception {
        assertThat(add("ann", "High Street")).isNotEqualTo(add("bob", "High Street"));
        assertThat(addresses()).isEqualTo(2);
    }

    @Test
    void aCorrectedFormRunsAtOnce() throws Exception {
        assertThat(add("ann", " ").code()).isEqualTo(400);
        assertThat(add("ann", "long".repeat(100)).code()).isEqualTo(500);
        assertThat(add("ann", "High Street").code()).isEqualTo(200);
        assertThat(addresses()).isEqualTo(1);
    }

    @Test
    void aRepeatAfterAnotherFormIsRefusedInTheEnvelope() throws Exception {
        add("ann", "High Street");
        add("ann", "Low Street");
        web.perform(post("/addresses").sessionAttr("userId", "ann").param("street", "High Street"))
                .andExpectAll(status().isConflict(), jsonPath("data").value("duplicate"));
        assertThat(addresses()).isEqualTo(2);
    }
}
