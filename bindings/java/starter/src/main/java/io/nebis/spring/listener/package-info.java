// SPDX-License-Identifier: Apache-2.0
/** Internal. Installs the hooks in the containers of the brokers that the application uses. */
package io.nebis.spring.listener;
