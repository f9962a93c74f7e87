package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyType;

/** The kinds of secret keys. */
enum SecretKind {
    AES("AES", KeyType.AES, 256),
    DESEDE("DESede", KeyType.DESEDE, 192),
    GENERIC("GenericSecret", KeyType.GENERIC_SECRET, 256);

    /** The JCA algorithm name. */
    final String name;

    final KeyType type;

    /** The default key size in bits. */
    final int size;

    SecretKind(String name, KeyType type, int size) {
        this.name = name;
        this.type = type;
        this.size = size;
    }

    /**
     * Returns the kind with the given algorithm name, or {@code GENERIC} for an unlisted name such
     * as {@code HmacSHA256}.
     */
    static SecretKind of(String algorithm) {
        for (SecretKind kind : values()) {
            if (kind.name.equalsIgnoreCase(algorithm)) {
                return kind;
            }
        }
        return GENERIC;
    }
}
