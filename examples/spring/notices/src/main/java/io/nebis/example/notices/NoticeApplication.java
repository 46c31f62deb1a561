// SPDX-License-Identifier: Apache-2.0
package io.nebis.example.notices;

import org.springframework.boot.autoconfigure.SpringBootApplication;

/** Orders that also send a notice. The tests supply the database, the messenger and the bank. */
@SpringBootApplication
public class NoticeApplication { }
