// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.seata;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.seata.core.model.GlobalStatus;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

class OutcomesTest {
    @ParameterizedTest
    @CsvFileSource(files = "../../../tests/integration/seata/statuses.txt", delimiter = ' ')
    void aStatusMeansTheSameAsInTheEngine(int code, GlobalStatus status, String meaning) {
        assertThat(status.getCode()).isEqualTo(code);
        assertThat(Outcomes.meaningOf(status).name()).isEqualToIgnoringCase(meaning);
    }
}
