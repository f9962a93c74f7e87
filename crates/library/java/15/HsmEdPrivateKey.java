package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.provider.Description;
import com.amazonaws.cloudhsm.jce.provider.HsmPrivateKey;
import java.security.interfaces.EdECPrivateKey;
import java.security.spec.NamedParameterSpec;
import java.util.Optional;

/**
 * A private Ed25519 key. This version of the class is used on Java 15 and later, and implements
 * {@code EdECPrivateKey} because keytool and jarsigner query the key's curve.
 */
final class HsmEdPrivateKey extends HsmPrivateKey implements EdECPrivateKey {
    private static final long serialVersionUID = 1;

    HsmEdPrivateKey(int cluster, Description description) {
        super(cluster, description);
    }

    @Override
    public NamedParameterSpec getParams() {
        return NamedParameterSpec.ED25519;
    }

    /**
     * Returns an empty value, so that SunEC rejects the key and the JCA tries the next provider.
     */
    @Override
    public Optional<byte[]> getBytes() {
        return Optional.empty();
    }
}
