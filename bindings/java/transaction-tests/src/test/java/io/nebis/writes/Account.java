// SPDX-License-Identifier: Apache-2.0
package io.nebis.writes;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

@Entity
public class Account {
    @Id
    int id;
    String name;
    int cents;
}
