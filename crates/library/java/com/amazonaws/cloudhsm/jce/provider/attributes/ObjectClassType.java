package com.amazonaws.cloudhsm.jce.provider.attributes;

/** The classes of keys. */
public enum ObjectClassType {
    /** A public key. */
    PUBLIC_KEY(2),
    /** A private key. */
    PRIVATE_KEY(3),
    /** A secret key. */
    SECRET_KEY(4);

    private final int number;

    ObjectClassType(int number) {
        this.number = number;
    }

    /** Returns the PKCS#11 object class ({@code CKO_*}). */
    public int getNumber() {
        return number;
    }
}
