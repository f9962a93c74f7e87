package com.amazonaws.cloudhsm.jce.provider.attributes;

/** The types of keys. */
public enum KeyType {
    /** AES. */
    AES(31),
    /** Triple DES. */
    DESEDE(21),
    /** Elliptic curve, including Ed25519. */
    EC(3),
    /** A generic secret, such as an HMAC key. */
    GENERIC_SECRET(16),
    /** RSA. */
    RSA(0),
    /** ML-DSA. */
    MLDSA(74);

    private final int number;

    KeyType(int number) {
        this.number = number;
    }

    /** Returns the PKCS#11 key type ({@code CKK_*}). */
    public int getNumber() {
        return number;
    }
}
