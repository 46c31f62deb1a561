// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.stock;

import org.apache.ibatis.annotations.Mapper;
import org.apache.ibatis.annotations.Update;

@Mapper
interface StockMapper {
    @Update("UPDATE products SET stock = stock - #{quantity} WHERE sku = #{sku} AND stock >= #{quantity}")
    int deduct(OrderLine line);
}
