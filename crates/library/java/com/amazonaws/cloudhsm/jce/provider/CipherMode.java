package com.amazonaws.cloudhsm.jce.provider;

/** Cipher modes and RSA paddings. Requests identify them by ordinal. */
enum CipherMode {
    ECB,
    CBC,
    CTR,
    GCM,
    RSA_PKCS1,
    RSA_OAEP,
    RSA_BLOCK;

    /** Returns whether data can be sent in parts, rather than all at once in {@code doFinal}. */
    boolean isMultiPart() {
        return this == ECB || this == CBC || this == CTR;
    }
}
