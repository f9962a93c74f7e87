package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.spec.EcdhWithX963KdfParamSpec;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.SecretKey;

/** ECDH with the ANSI X9.63 KDF. The derived key stays in the HSM. */
final class HsmKeyAgreement extends HsmSharedSecret {
    private static final String SPEC_REQUIRED = "this key agreement requires a provider.spec."
            + "EcdhWithX963KdfParamSpec(sharedInfo, attributes) that sets the new key's SIZE";

    private final Hash hash;
    private EcdhWithX963KdfParamSpec spec;

    HsmKeyAgreement(int cluster, Hash hash) {
        super(cluster);
        this.hash = hash;
    }

    @Override
    protected void engineInit(Key given, SecureRandom random) throws InvalidKeyException {
        throw Log.rejected(cluster, new InvalidKeyException(SPEC_REQUIRED));
    }

    @Override
    protected void engineInit(Key given, AlgorithmParameterSpec parameters, SecureRandom random)
            throws InvalidKeyException, InvalidAlgorithmParameterException {
        if (!(parameters instanceof EcdhWithX963KdfParamSpec)) {
            throw Log.rejected(cluster, new InvalidAlgorithmParameterException(SPEC_REQUIRED));
        }
        key = Keys.check(cluster, given, KeyAttribute.DERIVE, "EC");
        spec = (EcdhWithX963KdfParamSpec) parameters;
        point = null;
    }

    @Override
    protected SecretKey engineGenerateSecret(String algorithm) throws InvalidKeyException {
        if (point == null) {
            throw new IllegalStateException("call doPhase first");
        }
        Request request = key.request(Operation.DERIVE).add(Hash.number(hash)).add(0);
        request.add(point).add(spec.getSharedInfo());
        request.add((byte) SecretKind.of(algorithm).type.getNumber());
        try {
            Attributes.add(request, spec.getKeyAttributesMap());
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
