// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.order;

import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.annotations.Mapper;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.annotations.Update;

@Mapper
interface OrderMapper {
    @Select("SELECT cents FROM products WHERE sku = #{sku}")
    Long price(String sku);

    @Insert("INSERT INTO orders (id, user_id, sku, cents) VALUES (#{order.id}, #{userId}, #{sku}, #{order.cents})")
    void insert(Order order, String userId, String sku);

    @Update("UPDATE orders SET status = 'PAID', payment_id = #{paymentId} WHERE id = #{id}")
    void confirm(String id, String paymentId);
}
