package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.provider.attributes.KeyType;
import java.security.InvalidKeyException;
import java.util.stream.Stream;

/** The kinds of key pairs. */
enum PairKind {
    RSA("RSA", "RSA", KeyType.RSA),
    EC("EC", "EC", KeyType.EC),
    ED25519("Ed25519", "EdDSA", KeyType.EC),
    MLDSA("ML-DSA", "ML-DSA", KeyType.MLDSA);

    /** The DER-encoded OID of Ed25519. */
    static final byte[] ED25519_OID = {0x06, 0x03, 0x2b, 0x65, 0x70};

    /** The JCA name of the key pair generator and key factory. */
    final String name;

    /** The name that the keys return from {@code getAlgorithm}. */
    final String algorithm;

    /** The type of both keys. */
    final KeyType type;

    PairKind(String name, String algorithm, KeyType type) {
        this.name = name;
        this.algorithm = algorithm;
        this.type = type;
    }

    /** Returns the kind for an algorithm name, accepting the variants that other providers use. */
    static PairKind of(int cluster, String algorithm) throws InvalidKeyException {
        // Map ECDSA and ECDH to EC, and names such as ML-DSA-65 to ML-DSA.
        String general = algorithm.replaceFirst("(?<=^EC)(DSA|DH)$|(?<=^ML-DSA)-\\d+$", "");
        for (PairKind kind : values()) {
            if (kind.name.equalsIgnoreCase(general) || kind.algorithm.equalsIgnoreCase(general)) {
                return kind;
            }
        }
        throw Log.rejected(cluster,
                new InvalidKeyException("CloudHSM doesn't support key pairs for " + algorithm));
    }

    /** Returns the service name, followed by its alias if it has one. */
    String[] names() {
        return Stream.of(name, algorithm).distinct().toArray(String[] ::new);
    }
}
