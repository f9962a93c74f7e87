package com.cavium.key;

import java.math.BigInteger;

/** An RSA key. */
public abstract class CaviumRSAKey extends CaviumKey {
    private static final long serialVersionUID = 1;

    CaviumRSAKey(long handle, CaviumKeyAttributes attributes) {
        super(handle, attributes);
    }

    /** Returns the modulus. */
    public BigInteger getModulus() {
        return description().modulusNumber();
    }

    /** Returns the public exponent. */
    public BigInteger getPublicExponent() {
        return description().exponentNumber();
    }
}
