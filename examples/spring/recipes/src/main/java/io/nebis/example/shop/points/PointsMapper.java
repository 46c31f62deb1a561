// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.points;

import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.annotations.Mapper;

@Mapper
interface PointsMapper {
    @Insert("INSERT INTO accounts (user_id, points) VALUES (#{userId}, #{points}) "
            + "ON DUPLICATE KEY UPDATE points = points + #{points}")
    void add(String userId, long points);
}
