package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import java.math.BigInteger;
import java.util.Arrays;

/** Converts big integers to bytes. */
final class Numbers {
    private Numbers() {}

    /** Returns the unsigned big-endian encoding of a non-negative number, without a sign byte. */
    static byte[] bytes(BigInteger number) {
        if (number == null || number.signum() < 0) {
            throw new AttributeException("a key component is missing or negative");
        }
        byte[] bytes = number.toByteArray();
        return bytes.length > 1 && bytes[0] == 0 ? Arrays.copyOfRange(bytes, 1, bytes.length)
                                                 : bytes;
    }
}
