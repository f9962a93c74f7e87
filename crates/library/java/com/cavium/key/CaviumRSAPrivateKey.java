package com.cavium.key;

import java.math.BigInteger;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.interfaces.RSAPrivateKey;

/** A private RSA key. */
public class CaviumRSAPrivateKey extends CaviumRSAKey implements RSAPrivateKey {
    private static final long serialVersionUID = 1;

    /** Constructs a key from its handle and its attributes from {@code Util.getKeyAttributes}. */
    public CaviumRSAPrivateKey(long handle, CaviumKeyAttributes attributes) {
        super(handle, attributes);
    }

    /** Returns the private exponent, or null if the key can't be exported. */
    @Override
    public BigInteger getPrivateExponent() {
        return rsaNumber(RSAPrivateCrtKey::getPrivateExponent);
    }
}
