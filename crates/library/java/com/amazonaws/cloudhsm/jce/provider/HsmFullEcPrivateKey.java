package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Answer;
import java.math.BigInteger;
import java.security.interfaces.ECPrivateKey;
import java.util.Arrays;

/**
 * A private EC key that implements {@code ECPrivateKey}. In older versions of Java, it is used only
 * for extractable keys and for keys from a {@code KeyFactory}. Signing with the latter requires
 * specifying the provider.
 */
final class HsmFullEcPrivateKey extends HsmEcPrivateKey implements ECPrivateKey {
    private static final long serialVersionUID = 1;

    HsmFullEcPrivateKey(int cluster, Description description) {
        super(cluster, description);
    }

    @Override
    public BigInteger getS() {
        if (!description().isExtracted) {
            if (SunEcProbe.REJECTS_OPAQUE_KEYS) {
                throw new UnsupportedOperationException("the private value can't leave the HSM");
            }
            return null;
        }
        Answer answer = extract();
        if (answer == null) {
            return null;
        }
        Arrays.fill(answer.readBytes(), (byte) 0);
        return new BigInteger(1, answer.readBytes());
    }
}
