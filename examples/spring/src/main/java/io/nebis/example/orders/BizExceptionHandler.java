// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.orders;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestControllerAdvice;

/** Answers the service's own refusals. The starter answers duplicates with problem documents. */
@RestControllerAdvice
public class BizExceptionHandler {
    @ExceptionHandler(BizException.class)
    @ResponseStatus(HttpStatus.BAD_REQUEST)
    public R<Void> refuse(BizException refusal) {
        return R.failed(refusal.getMessage());
    }
}
