// SPDX-License-Identifier: Apache-2.0
package io.nebis.shop;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.stereotype.Service;

/** A client that the tests name. */
@Service
public class Mailer {
    public final List<String> sent = new CopyOnWriteArrayList<>();

    public void send(String reference) {
        sent.add(reference);
    }
}
