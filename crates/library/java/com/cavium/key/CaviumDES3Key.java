package com.cavium.key;

import javax.crypto.SecretKey;

/** A Triple DES key. */
public class CaviumDES3Key extends CaviumKey implements SecretKey {
    private static final long serialVersionUID = 1;

    /** The key with this handle, whose attributes {@code Util.getKeyAttributes} returns. */
    public CaviumDES3Key(long handle, CaviumKeyAttributes attributes) {
        super(handle, attributes);
    }
}
