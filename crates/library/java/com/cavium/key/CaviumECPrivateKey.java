package com.cavium.key;

import java.security.PrivateKey;
import java.security.interfaces.ECKey;
import java.security.spec.ECParameterSpec;

/**
 * A private EC key. It doesn't implement {@code ECPrivateKey}, because SunEC would accept such a
 * key and then fail when signing.
 */
public class CaviumECPrivateKey extends CaviumKey implements PrivateKey, ECKey {
    private static final long serialVersionUID = 1;

    /** Constructs a key from its handle and its attributes from {@code Util.getKeyAttributes}. */
    public CaviumECPrivateKey(long handle, CaviumKeyAttributes attributes) {
        super(handle, attributes);
    }

    @Override
    public ECParameterSpec getParams() {
        return description().curveParameters();
    }
}
