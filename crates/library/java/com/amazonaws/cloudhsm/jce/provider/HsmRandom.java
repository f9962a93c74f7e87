package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;
import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import java.security.SecureRandomSpi;

/** A {@code SecureRandom} implementation that gets its bytes from the HSM. */
final class HsmRandom extends SecureRandomSpi {
    private static final long serialVersionUID = 1;

    /** The maximum number of random bytes per request. */
    private static final int MAX_REQUEST = 1 << 20;

    private final int cluster;

    HsmRandom(int cluster) {
        this.cluster = cluster;
    }

    /** Does nothing, because the HSM can't be seeded. */
    @Override
    protected void engineSetSeed(byte[] seed) {}

    @Override
    protected void engineNextBytes(byte[] bytes) {
        for (int left = bytes.length; left > 0; left -= MAX_REQUEST) {
            int count = Math.min(MAX_REQUEST, left);
            System.arraycopy(generate(cluster, count, true), 0, bytes, bytes.length - left, count);
        }
    }

    @Override
    protected byte[] engineGenerateSeed(int count) {
        byte[] seed = new byte[count];
        engineNextBytes(seed);
        return seed;
    }

    /**
     * Returns random bytes from the HSM. {@code isForSecureRandom} is false when generating an IV,
     * so that faults injected for {@code SecureRandom} don't affect ciphers.
     */
    static byte[] generate(int cluster, int count, boolean isForSecureRandom) {
        try {
            Request request = new Request(Operation.RANDOM, cluster).add(count);
            return request.add(isForSecureRandom).send().readBytes();
        } catch (Refusal refusal) {
            throw new InternalException(refusal.getMessage(), refusal);
        }
    }
}
