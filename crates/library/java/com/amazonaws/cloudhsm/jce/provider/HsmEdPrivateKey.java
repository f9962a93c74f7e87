package com.amazonaws.cloudhsm.jce.provider;

/** A private Ed25519 key. On Java 15 and later, the version in {@code 15/} replaces this class. */
final class HsmEdPrivateKey extends HsmPrivateKey {
    private static final long serialVersionUID = 1;

    HsmEdPrivateKey(int cluster, Description description) {
        super(cluster, description);
    }
}
