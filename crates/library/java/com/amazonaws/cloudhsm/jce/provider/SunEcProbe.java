package com.amazonaws.cloudhsm.jce.provider;

import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.Signature;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.ECParameterSpec;

/** Detects how SunEC treats an {@code ECPrivateKey} whose private value is inaccessible. */
final class SunEcProbe {
    /**
     * Whether it refuses the key at once, so that Java goes on to the next provider. Java 25 does.
     * Java 17 accepts the key, and fails when it needs the number.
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

    /** A key like those of the HSM. */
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
