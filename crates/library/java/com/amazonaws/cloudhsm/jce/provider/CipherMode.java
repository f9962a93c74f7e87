package com.amazonaws.cloudhsm.jce.provider;

/** The modes and paddings of ciphers. Requests have their places. */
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
