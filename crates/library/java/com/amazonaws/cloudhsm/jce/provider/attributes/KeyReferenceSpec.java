package com.amazonaws.cloudhsm.jce.provider.attributes;

import java.security.spec.KeySpec;

/** Identifies a key by the key reference that {@code cloudhsm-cli} shows. */
public class KeyReferenceSpec implements KeySpec {
    private final long reference;

    private KeyReferenceSpec(long reference) {
        this.reference = reference;
    }

    /** The key with this key-reference. */
    public static KeyReferenceSpec getInstance(long reference) {
        return new KeyReferenceSpec(reference);
    }

    /** The key-reference. */
    public long getKeyReference() {
        return reference;
    }
}
