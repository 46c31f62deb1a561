// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.points;

import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class PointsService {
    private static final int CENTS_PER_POINT = 100;

    private final PointsMapper mapper;

    PointsService(PointsMapper mapper) {
        this.mapper = mapper;
    }

    @Transactional
    public void grant(String userId, long cents) {
        mapper.add(userId, cents / CENTS_PER_POINT);
    }
}
