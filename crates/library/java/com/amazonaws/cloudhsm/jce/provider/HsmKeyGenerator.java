package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Dialect;
import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;
import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidParameterException;
import java.security.SecureRandom;
import java.security.spec.AlgorithmParameterSpec;
import javax.crypto.KeyGeneratorSpi;
import javax.crypto.SecretKey;

/** Generates secret keys. */
final class HsmKeyGenerator extends KeyGeneratorSpi {
    private final int cluster;
    private final SecretKind kind;
    private KeyAttributesMap attributes;

    HsmKeyGenerator(int cluster, SecretKind kind) {
        this.cluster = cluster;
        this.kind = kind;
        setSize(kind.size);
    }

    @Override
    protected void engineInit(SecureRandom random) {}

    @Override
    protected void engineInit(int size, SecureRandom random) {
        Keys.checkSize(cluster, kind.type, size, InvalidParameterException::new);
        setSize(size);
    }

    private void setSize(int size) {
        attributes = Attributes.with(new KeyAttributesMap(), KeyAttribute.SIZE, size);
    }

    @Override
    protected void engineInit(AlgorithmParameterSpec given, SecureRandom random)
            throws InvalidAlgorithmParameterException {
        if (!(given instanceof KeyAttributesMap)) {
            throw Log.rejected(cluster,
                    new InvalidAlgorithmParameterException(
                            "the parameters must be a KeyAttributesMap"));
        }
        // Client SDK 3 checks the size here. Client SDK 5 doesn't check it until generateKey.
        if (Dialect.of(cluster) != null) {
            Integer size = (Integer) ((KeyAttributesMap) given).get(KeyAttribute.SIZE);
            Keys.checkSize(cluster, kind.type, size == null ? 0 : size,
                    InvalidAlgorithmParameterException::new);
        }
        attributes = (KeyAttributesMap) given;
    }

    @Override
    protected SecretKey engineGenerateKey() {
        Request request = new Request(Operation.GENERATE, cluster);
        request.add((byte) kind.type.getNumber());
        try {
            return (SecretKey) HsmKey.read(cluster, Attributes.add(request, attributes).send());
        } catch (Refusal refusal) {
            throw new AttributeException(refusal.getMessage(), refusal);
        }
    }
}
