package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Answer;
import java.math.BigInteger;
import java.security.interfaces.ECPrivateKey;
import java.util.Arrays;

/**
 * A private EC key that implements {@code ECPrivateKey}.
 *
 * <p>In older versions of Java, SunEC accepts any {@code ECPrivateKey}, even if it can't read the
 * private value. On those versions, this class is used only for keys that can be exported and for
 * keys from a {@code KeyFactory}. To sign with a key from a {@code KeyFactory} there, the caller
 * must specify the provider.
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
