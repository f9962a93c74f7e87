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

    /** Whether the HSM takes data in parts. Otherwise, it gets all of them at the end. */
    boolean isMultiPart() {
        return this == ECB || this == CBC || this == CTR;
    }
}
