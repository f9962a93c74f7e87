package com.amazonaws.cloudhsm.jce.provider;

/** The properties of a cipher, as determined by its transformation name. */
final class CipherKind {
    /** The algorithm of its keys. */
    final String algorithm;

    /** The mode for data, or null if the cipher is only for keys. */
    final CipherMode mode;

    /** The way to wrap keys, or null if the cipher is only for data. */
    final WrapMode wrapping;

    final boolean isPadded;

    /** The hash function of OAEP, or null. */
    final Hash hash;

    /** The length of a block in bytes. */
    final int block;

    CipherKind(String algorithm, CipherMode mode, WrapMode wrapping, boolean isPadded, Hash hash) {
        this.algorithm = algorithm;
        this.mode = mode;
        this.wrapping = wrapping;
        this.isPadded = isPadded;
        this.hash = hash;
        block = algorithm.equals("DESede") ? 8 : 16;
    }

    /** Whether data are encrypted in whole blocks. */
    boolean hasBlocks() {
        return mode == CipherMode.ECB || mode == CipherMode.CBC;
    }

    /** Whether it is one of the ciphers {@code AESWrap}. */
    boolean isKeyWrap() {
        return mode == null && algorithm.equals("AES");
    }

    /** Whether the program supplies the IV. For AES-GCM, the HSM generates it. */
    boolean takesIv() {
        return mode == CipherMode.CBC || mode == CipherMode.CTR;
    }
}
