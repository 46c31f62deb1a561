// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.payment;

import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.annotations.Mapper;

@Mapper
interface CallLog {
    @Insert("INSERT INTO provider_calls VALUES (#{key}, #{paymentId})")
    void add(String key, String paymentId);
}
