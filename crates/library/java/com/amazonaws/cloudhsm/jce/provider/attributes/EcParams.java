package com.amazonaws.cloudhsm.jce.provider.attributes;

/** DER-encoded curve OIDs for {@link KeyAttribute#EC_PARAMS}. */
public final class EcParams {
    /** P-256. */
    public static final byte[] EC_CURVE_PRIME256 = {
            0x06, 0x08, 0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 0x03, 0x01, 0x07};

    /** P-384. */
    public static final byte[] EC_CURVE_PRIME384 = {
            0x06, 0x05, 0x2b, (byte) 0x81, 0x04, 0x00, 0x22};

    /** secp256k1. */
    public static final byte[] EC_CURVE_SECP256 = {0x06, 0x05, 0x2b, (byte) 0x81, 0x04, 0x00, 0x0a};

    private EcParams() {}
}
