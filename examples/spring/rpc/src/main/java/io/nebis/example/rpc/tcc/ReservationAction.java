// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.rpc.tcc;

import io.nebis.example.rpc.Ledger;
import org.apache.seata.rm.tcc.api.BusinessActionContext;
import org.apache.seata.rm.tcc.api.BusinessActionContextParameter;
import org.apache.seata.rm.tcc.api.LocalTCC;
import org.apache.seata.rm.tcc.api.TwoPhaseBusinessAction;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Component;

/** The three phases. Seata's fence runs each in a transaction, and stops a try that comes after its cancel. */
@LocalTCC
@Component
public class ReservationAction {
    @Autowired private Ledger ledger;

    // [action]
    @TwoPhaseBusinessAction(name = "reserve", commitMethod = "confirm", rollbackMethod = "cancel", useTCCFence = true)
    public String prepare(String orderId, @BusinessActionContextParameter("product") int product) {
        ledger.change(product, -1, 1);
        return ledger.add("reservation", orderId);
    }
    // [/action]

    public boolean confirm(BusinessActionContext context) {
        ledger.change(context.getActionContext("product", Integer.class), 0, -1);
        return true;
    }

    public boolean cancel(BusinessActionContext context) {
        ledger.change(context.getActionContext("product", Integer.class), 1, -1);
        return true;
    }
}
