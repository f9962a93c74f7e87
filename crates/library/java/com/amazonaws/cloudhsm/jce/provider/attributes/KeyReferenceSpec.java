package com.amazonaws.cloudhsm.jce.provider.attributes;

import java.security.spec.KeySpec;

/** Identifies a key by the key reference that {@code cloudhsm-cli} shows. */
public class KeyReferenceSpec implements KeySpec {
    private final long reference;

    private KeyReferenceSpec(long reference) {
        this.reference = reference;
    }

    /** Returns a spec for the given key reference. */
    public static KeyReferenceSpec getInstance(long reference) {
        return new KeyReferenceSpec(reference);
    }

    /** Returns the key reference. */
    public long getKeyReference() {
        return reference;
    }
}
