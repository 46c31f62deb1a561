// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.form;

import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.annotations.Mapper;

@Mapper
interface AddressMapper {
    @Insert("INSERT INTO addresses (id, user_id, street) VALUES (#{id}, #{userId}, #{street})")
    void insert(String id, String userId, String street);
}
