// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.form;

import io.nebis.example.shop.common.Login;
import io.nebis.example.shop.common.R;
import jakarta.validation.Valid;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

@RestController
class AddressController {
    private final AddressService addresses;

    AddressController(AddressService addresses) {
        this.addresses = addresses;
    }

    @PostMapping("/addresses")
    R<String> add(@Valid AddressForm form) {
        return R.ok(addresses.add(Login.userId(), form));
    }
}
