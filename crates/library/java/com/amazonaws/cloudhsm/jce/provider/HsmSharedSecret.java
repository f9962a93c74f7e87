package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.SecureRandom;
import java.security.interfaces.ECPublicKey;
import java.security.spec.AlgorithmParameterSpec;
import java.util.Arrays;
import javax.crypto.KeyAgreementSpi;
import javax.crypto.SecretKey;
import javax.crypto.ShortBufferException;
import javax.crypto.spec.SecretKeySpec;

/** ECDH without a KDF, which returns the shared secret to the program. */
class HsmSharedSecret extends KeyAgreementSpi {
    final int cluster;
    HsmKey key;
    byte[] point;

    HsmSharedSecret(int cluster) {
        this.cluster = cluster;
    }

    @Override
    protected void engineInit(Key given, SecureRandom random) throws InvalidKeyException {
        key = Keys.check(cluster, given, KeyAttribute.DERIVE, "EC");
        point = null;
    }

    @Override
    protected void engineInit(Key given, AlgorithmParameterSpec parameters, SecureRandom random)
            throws InvalidKeyException, InvalidAlgorithmParameterException {
        if (parameters != null) {
            throw Log.rejected(
                    cluster, new InvalidAlgorithmParameterException("ECDH takes no parameters"));
        }
        engineInit(given, random);
    }

    @Override
    protected Key engineDoPhase(Key other, boolean isLast) throws InvalidKeyException {
        byte[] given = pointOf(other, isLast);
        if (key == null) {
            throw new IllegalStateException("call init first");
        }
        point = given;
        return null;
    }

    /** Validates the peer's public key and returns its encoded point. */
    private byte[] pointOf(Key other, boolean isLast) throws InvalidKeyException {
        if (!(other instanceof ECPublicKey) || !isLast) {
            throw Log.rejected(cluster,
                    new InvalidKeyException(
                            "ECDH has a single phase, which takes the peer's ECPublicKey"));
        }
        ECPublicKey ec = (ECPublicKey) other;
        try {
            return Curve.of(ec.getParams()).encode(ec.getW());
        } catch (AttributeException rejected) {
            throw Log.rejected(cluster, new InvalidKeyException(rejected.getMessage(), rejected));
        }
    }

    @Override
    protected byte[] engineGenerateSecret() {
        if (point == null) {
            throw new IllegalStateException("call doPhase first");
        }
        try {
            byte[] secret = key.request(Operation.AGREE).add(point).send().readBytes();
            point = null;
            return secret;
        } catch (Refusal refusal) {
            throw new IllegalStateException(refusal.getMessage(), refusal);
        }
    }

    @Override
    protected int engineGenerateSecret(byte[] buffer, int start) throws ShortBufferException {
        int length = point == null ? 0 : point.length / 2;
        if (buffer.length - start < length) {
            throw new ShortBufferException("the buffer must hold " + length + " bytes");
        }
        byte[] secret = engineGenerateSecret();
        System.arraycopy(secret, 0, buffer, start, length);
        Arrays.fill(secret, (byte) 0);
        return length;
    }

    /** Computes the shared secret and imports it as a session key. */
    @Override
    protected SecretKey engineGenerateSecret(String algorithm) throws InvalidKeyException {
        byte[] secret = engineGenerateSecret();
        try {
            return (SecretKey) Import.sessionKey(cluster, new SecretKeySpec(secret, algorithm));
        } finally {
            Arrays.fill(secret, (byte) 0);
        }
    }
}
