package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;
import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.spec.EcdhWithX963KdfParamSpec;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.SecureRandom;
import java.security.interfaces.ECPublicKey;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.KeyAgreementSpi;
import javax.crypto.SecretKey;

/** ECDH with the ANSI X9.63 KDF. The derived key stays in the HSM. */
final class HsmKeyAgreement extends KeyAgreementSpi {
    private static final String NEEDED = "this key agreement requires a provider.spec."
            + "EcdhWithX963KdfParamSpec(sharedInfo, attributes) that sets the new key's SIZE";

    private final int cluster;
    private final Hash hash;
    private HsmKey key;
    private EcdhWithX963KdfParamSpec wanted;
    private byte[] point;

    HsmKeyAgreement(int cluster, Hash hash) {
        this.cluster = cluster;
        this.hash = hash;
    }

    @Override
    protected void engineInit(Key given, SecureRandom random) throws InvalidKeyException {
        throw Log.rejected(cluster, new InvalidKeyException(NEEDED));
    }

    @Override
    protected void engineInit(Key given, AlgorithmParameterSpec parameters, SecureRandom random)
            throws InvalidKeyException, InvalidAlgorithmParameterException {
        if (!(parameters instanceof EcdhWithX963KdfParamSpec)) {
            throw Log.rejected(cluster, new InvalidAlgorithmParameterException(NEEDED));
        }
        key = Keys.check(cluster, given, KeyAttribute.DERIVE, "EC");
        wanted = (EcdhWithX963KdfParamSpec) parameters;
        point = null;
    }

    @Override
    protected Key engineDoPhase(Key other, boolean isLast) throws InvalidKeyException {
        byte[] given = pointOf(cluster, other, isLast);
        if (key == null) {
            throw new IllegalStateException("call init first");
        }
        point = given;
        return null;
    }

    /** The point of the other party's key. */
    static byte[] pointOf(int cluster, Key other, boolean isLast) throws InvalidKeyException {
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
    protected SecretKey engineGenerateSecret(String algorithm) throws InvalidKeyException {
        if (point == null) {
            throw new IllegalStateException("call doPhase first");
        }
        Request request = key.request(Operation.DERIVE).add(Hash.number(hash)).add(0);
        request.add(point).add(wanted.getSharedInfo());
        request.add((byte) SecretKind.of(algorithm).type.getNumber());
        try {
            Attributes.add(request, wanted.getKeyAttributesMap());
            SecretKey derived = (SecretKey) HsmKey.read(cluster, request.send());
            point = null;
            return derived;
        } catch (Refusal refusal) {
            throw new InvalidKeyException(refusal.getMessage(), refusal);
        }
    }

    @Override
    protected byte[] engineGenerateSecret() {
        throw new IllegalStateException(
                "the secret can't leave the HSM: use generateSecret(\"AES\")");
    }

    @Override
    protected int engineGenerateSecret(byte[] buffer, int start) {
        throw new IllegalStateException(
                "the secret can't leave the HSM: use generateSecret(\"AES\")");
    }
}
