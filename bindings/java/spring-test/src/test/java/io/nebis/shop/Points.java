// SPDX-License-Identifier: Apache-2.0
package io.nebis.shop;

import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.annotations.Mapper;

@Mapper
public interface Points {
    @Insert("INSERT INTO crash_points VALUES (#{reference})")
    void grant(String reference);
}
