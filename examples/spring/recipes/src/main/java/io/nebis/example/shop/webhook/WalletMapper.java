// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.webhook;

import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.annotations.Mapper;
import org.apache.ibatis.annotations.Select;

@Mapper
interface WalletMapper {
    @Select("SELECT user_id FROM top_ups WHERE id = #{topUpId} AND cents = #{cents}")
    String findPayer(String topUpId, long cents);

    @Insert("INSERT INTO accounts (user_id, cents) VALUES (#{userId}, #{cents}) "
            + "ON DUPLICATE KEY UPDATE cents = cents + #{cents}")
    void credit(String userId, long cents);
}
