// SPDX-License-Identifier: Apache-2.0
package io.nebis.spring.json;

import java.util.List;
import org.springframework.data.domain.Page;
import org.springframework.data.domain.PageImpl;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Pageable;
import org.springframework.data.domain.Slice;
import org.springframework.data.domain.SliceImpl;
import org.springframework.data.domain.Sort;

/** The stored form of Spring Data's Page and Slice, which Jackson cannot read. The size is 0 if it is unpaged. */
record StoredPage<T>(List<T> content, int number, int size, Long total, boolean more, List<Order> sort) {
    record Order(Sort.Direction direction, String property, boolean ignoreCase, Sort.NullHandling nulls) { }

    static boolean replaces(Class<?> declared) {
        return Slice.class.isAssignableFrom(declared)
                && (declared.isAssignableFrom(PageImpl.class) || declared == SliceImpl.class);
    }

    static <T> StoredPage<T> of(Slice<T> slice) {
        List<Order> sort = slice.getSort().map(order ->
                new Order(order.getDirection(), order.getProperty(), order.isIgnoreCase(), order.getNullHandling()))
                .toList();
        return new StoredPage<>(slice.getContent(), slice.getNumber(),
                slice.getPageable().isPaged() ? slice.getSize() : 0,
                slice instanceof Page<T> page ? page.getTotalElements() : null, slice.hasNext(), sort);
    }

    Slice<T> restore() {
        Sort order = Sort.by(sort.stream()
                .map(one -> new Sort.Order(one.direction(), one.property(), one.ignoreCase(), one.nulls())).toList());
        Pageable pageable = size == 0 ? Pageable.unpaged(order) : PageRequest.of(number, size, order);
        return total == null ? new SliceImpl<>(content, pageable, more) : new PageImpl<>(content, pageable, total);
    }
}
