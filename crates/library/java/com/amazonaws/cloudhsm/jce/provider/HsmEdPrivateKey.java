package com.amazonaws.cloudhsm.jce.provider;

/** A private Ed25519 key. From Java 15 on, the class in the folder {@code 15} replaces this one. */
final class HsmEdPrivateKey extends HsmPrivateKey {
    private static final long serialVersionUID = 1;

    HsmEdPrivateKey(int cluster, Description description) {
        super(cluster, description);
    }
}
