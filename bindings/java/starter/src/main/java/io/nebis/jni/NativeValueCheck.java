// SPDX-License-Identifier: Apache-2.0
package io.nebis.jni;

/** Is asked about each success that an operator gives on the embedded dashboard, on any thread. */
public abstract class NativeValueCheck {
    /** Returns why a retry could not get this response, or null. */
    protected abstract String objection(Response response);

    /** The native library calls this method. */
    final byte[] call(int function, byte[] packed) {
        return new Packer(128).text(objection(new Unpacker(packed).response())).array();
    }
}
