// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.shop.common;

import io.nebis.spring.IdempotentException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.validation.BindException;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/** Puts every exception into the envelope. */
@RestControllerAdvice
class ErrorAdvice {
    private static final Logger LOG = LoggerFactory.getLogger(ErrorAdvice.class);

    // [refusals]
    @ExceptionHandler(IdempotentException.class)
    R<String> refused(IdempotentException refusal) {
        LOG.info("Refused: {}", refusal.getMessage()); // may name your database
        return new R<>(409, "Please check the result before you submit again.", refusal.getProblem());
    }
    // [/refusals]

    @ExceptionHandler(ShopException.class)
    R<Void> failed(ShopException failure) {
        return R.fail(failure.code(), failure.getMessage());
    }

    @ExceptionHandler(BindException.class)
    R<Void> invalid() {
        return R.fail(400, "A field is missing or invalid.");
    }

    @ExceptionHandler(Exception.class)
    R<Void> unexpected(Exception failure) {
        LOG.error("A request failed", failure);
        return R.fail(500, "Please try again.");
    }
}
