package com.amazonaws.cloudhsm.jce.provider;

/** Signature schemes. Requests identify them by ordinal. */
enum SignatureScheme {
    /** RSASSA-PKCS1-v1_5. */
    RSA("RSA"),
    /** RSASSA-PSS. */
    PSS("RSA"),
    /** ECDSA. */
    ECDSA("EC"),
    /** Ed25519. */
    ED25519("EdDSA"),
    /** Ed25519ph, which signs a SHA-512 digest. */
    ED25519PH("EdDSA"),
    /** ML-DSA. */
    MLDSA("ML-DSA"),
    /** ML-DSA, where the program computes the 64 bytes that FIPS 204 calls mu. */
    MLDSA_MU("ML-DSA");

    /** The key algorithm. */
    final String algorithm;

    SignatureScheme(String algorithm) {
        this.algorithm = algorithm;
    }
}
