package com.amazonaws.cloudhsm.jce.provider;

import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.ECParameterSpec;

/** Detects how SunEC treats an {@code ECPrivateKey} whose private value is inaccessible. */
final class SunEcProbe {
    /**
     * Whether SunEC's {@code initSign} rejects a key that hides its private value, so that the JCA
     * tries the next provider. Java 25 does. Java 17 accepts the key and fails later, when it needs
     * the value.
     */
    static final boolean REJECTS_OPAQUE_KEYS = rejectsOpaqueKeys();

    private SunEcProbe() {}

    private static boolean rejectsOpaqueKeys() {
        try {
            Signature.getInstance("SHA256withECDSA", "SunEC").initSign(new OpaqueKey());
            return false;
        } catch (GeneralSecurityException | RuntimeException rejected) {
            return true;
        }
    }

    /** A key that hides its private value, as HSM keys do. */
    private static final class OpaqueKey implements ECPrivateKey {
        private static final long serialVersionUID = 1;

        @Override
        public BigInteger getS() {
            throw new UnsupportedOperationException();
        }

        @Override
        public ECParameterSpec getParams() {
            return Curve.P256.parameters;
        }

        @Override
        public String getAlgorithm() {
            return "EC";
        }

        @Override
        public String getFormat() {
            return null;
        }

        @Override
        public byte[] getEncoded() {
            return null;
        }
    }
}
