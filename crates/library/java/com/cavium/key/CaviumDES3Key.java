package com.cavium.key;

import javax.crypto.SecretKey;

/** A Triple DES key. */
public class CaviumDES3Key extends CaviumKey implements SecretKey {
    private static final long serialVersionUID = 1;

    /** Constructs a key from its handle and the result of {@code Util.getKeyAttributes}. */
    public CaviumDES3Key(long handle, CaviumKeyAttributes attributes) {
        super(handle, attributes);
    }
}
