package com.cavium.key;

import javax.crypto.SecretKey;

/** An AES or HMAC key. */
public class CaviumAESKey extends CaviumKey implements SecretKey {
    private static final long serialVersionUID = 1;

    /** The key with this handle, whose attributes {@code Util.getKeyAttributes} returns. */
    public CaviumAESKey(long handle, CaviumKeyAttributes attributes) {
        super(handle, attributes);
    }
}
