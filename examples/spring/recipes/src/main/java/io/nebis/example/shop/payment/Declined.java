// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.payment;

import io.nebis.example.shop.common.ShopException;

/** The provider has refused a charge or a refund, and has moved no money. */
public class Declined extends ShopException {
    private static final long serialVersionUID = 1;

    Declined() {
        super(402, "The payment provider declined.");
    }
}
