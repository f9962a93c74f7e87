package com.amazonaws.cloudhsm.jce.provider;

/** The properties of a cipher, as determined by its transformation name. */
final class CipherKind {
    /** The key algorithm. */
    final String algorithm;

    /** The encryption mode, or null if the cipher only wraps keys. */
    final CipherMode mode;

    /** The key wrapping mechanism, or null if the cipher only encrypts data. */
    final WrapMode wrapping;

    final boolean isPadded;

    /** The OAEP hash function, or null. */
    final Hash hash;

    /** The block size in bytes. */
    final int block;

    CipherKind(String algorithm, CipherMode mode, WrapMode wrapping, boolean isPadded, Hash hash) {
        this.algorithm = algorithm;
        this.mode = mode;
        this.wrapping = wrapping;
        this.isPadded = isPadded;
        this.hash = hash;
        block = algorithm.equals("DESede") ? 8 : 16;
    }

    /** Returns whether the mode processes only whole blocks. */
    boolean hasBlocks() {
        return mode == CipherMode.ECB || mode == CipherMode.CBC;
    }

    /** Returns whether this is one of the {@code AESWrap} ciphers. */
    boolean isKeyWrap() {
        return mode == null && algorithm.equals("AES");
    }

    /**
     * Returns whether the caller may supply the IV for encryption. This is false for GCM, where the
     * HSM generates the IV.
     */
    boolean takesIv() {
        return mode == CipherMode.CBC || mode == CipherMode.CTR;
    }
}
