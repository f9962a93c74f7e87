package com.cavium.key;

import java.security.interfaces.RSAPublicKey;

/** A public RSA key. */
public class CaviumRSAPublicKey extends CaviumRSAKey implements RSAPublicKey {
    private static final long serialVersionUID = 1;

    /** Constructs a key from its handle and the result of {@code Util.getKeyAttributes}. */
    public CaviumRSAPublicKey(long handle, CaviumKeyAttributes attributes) {
        super(handle, attributes);
    }
}
