// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.refund;

import org.apache.ibatis.annotations.Mapper;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.annotations.Update;

@Mapper
interface RefundMapper {
    @Update("UPDATE orders SET refunded = refunded + #{cents} "
            + "WHERE id = #{orderId} AND status = 'PAID' AND refunded + #{cents} <= cents")
    int addRefunded(Refund refund);

    @Update("UPDATE orders SET refunded = refunded - #{cents} WHERE id = #{orderId}")
    void subtractRefunded(Refund refund);

    @Select("SELECT payment_id FROM orders WHERE id = #{orderId}")
    String paymentId(String orderId);
}
