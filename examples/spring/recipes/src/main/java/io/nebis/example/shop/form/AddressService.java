// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.form;

import io.nebis.spring.Idempotent;
import io.nebis.spring.Idempotent.Effects;
import java.util.UUID;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class AddressService {
    private final AddressMapper mapper;

    AddressService(AddressMapper mapper) {
        this.mapper = mapper;
    }

    // [add]
    @Transactional
    @Idempotent(bizType = "addAddress", effects = Effects.DATABASE, window = "30s")
    public String add(String userId, AddressForm form) {
        String id = UUID.randomUUID().toString();
        mapper.insert(id, userId, form.street());
        return id;
    }
    // [/add]
}
