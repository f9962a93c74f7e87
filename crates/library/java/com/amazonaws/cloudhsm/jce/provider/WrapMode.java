package com.amazonaws.cloudhsm.jce.provider;

/** Key wrapping mechanisms. Requests identify them by ordinal. */
enum WrapMode {
    AES_NO_PADDING,
    AES_PKCS5_PADDING,
    AES_ZERO_PADDING,
    GCM,
    RSA_PKCS1,
    RSA_OAEP,
    RSA_AES,
    /** AES in CBC mode, which can unwrap keys but not wrap them. */
    AES_CBC
}
