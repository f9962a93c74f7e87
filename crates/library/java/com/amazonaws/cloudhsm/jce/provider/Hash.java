package com.amazonaws.cloudhsm.jce.provider;

/** The hash functions. Requests identify them by ordinal plus one. */
enum Hash {
    SHA1("SHA-1"),
    SHA224("SHA-224"),
    SHA256("SHA-256"),
    SHA384("SHA-384"),
    SHA512("SHA-512");

    /** The JCA algorithm name. */
    final String name;

    Hash(String name) {
        this.name = name;
    }

    /** Returns the digest length in bytes. */
    int length() {
        return this == SHA1 ? 20 : Integer.parseInt(name.substring(4)) / 8;
    }

    /** Returns the number that identifies a hash function in requests, or 0 for null. */
    static byte number(Hash hash) {
        return (byte) (hash == null ? 0 : hash.ordinal() + 1);
    }

    /** Returns the hash function with a name such as SHA-256 or SHA256, or null. */
    static Hash named(String name) {
        for (Hash hash : values()) {
            if (hash.name.equalsIgnoreCase(name) || hash.name().equalsIgnoreCase(name)) {
                return hash;
            }
        }
        return null;
    }
}
