package com.cavium.key;

import javax.crypto.SecretKey;

/** An AES or HMAC key. */
public class CaviumAESKey extends CaviumKey implements SecretKey {
    private static final long serialVersionUID = 1;

    /** Constructs a key from its handle and its attributes from {@code Util.getKeyAttributes}. */
    public CaviumAESKey(long handle, CaviumKeyAttributes attributes) {
        super(handle, attributes);
    }
}
