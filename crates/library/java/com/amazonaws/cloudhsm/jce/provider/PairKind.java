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

    /** The DER of the name of Ed25519. */
    static final byte[] ED25519_NAME = {0x06, 0x03, 0x2b, 0x65, 0x70};

    /** Java's name of the services. */
    final String name;

    /** Java's name of the algorithm of the keys. */
    final String algorithm;

    /** The type of both keys. */
    final KeyType type;

    PairKind(String name, String algorithm, KeyType type) {
        this.name = name;
        this.algorithm = algorithm;
        this.type = type;
    }

    /** The kind of keys for an algorithm. Providers have several names for most. */
    static PairKind of(int cluster, String algorithm) throws InvalidKeyException {
        // Such as ECDSA and ML-DSA-65.
        String general = algorithm.replaceFirst("(?<=^EC)(DSA|DH)$|(?<=^ML-DSA)-\\d+$", "");
        for (PairKind kind : values()) {
            if (kind.name.equalsIgnoreCase(general) || kind.algorithm.equalsIgnoreCase(general)) {
                return kind;
            }
        }
        throw Log.rejected(cluster,
                new InvalidKeyException("CloudHSM doesn't support key pairs for " + algorithm));
    }

    /** The names of its services. */
    String[] names() {
        return Stream.of(name, algorithm).distinct().toArray(String[] ::new);
    }
}
