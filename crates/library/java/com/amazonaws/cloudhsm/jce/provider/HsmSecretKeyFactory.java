package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.ObjectClassType;
import java.security.InvalidKeyException;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.KeySpec;
import java.util.Arrays;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactorySpi;
import javax.crypto.spec.DESedeKeySpec;
import javax.crypto.spec.SecretKeySpec;

/** Imports and derives secret keys. */
final class HsmSecretKeyFactory extends SecretKeyFactorySpi {
    private final int cluster;
    private final SecretKind kind;

    HsmSecretKeyFactory(int cluster, SecretKind kind) {
        this.cluster = cluster;
        this.kind = kind;
    }

    @Override
    protected SecretKey engineGenerateSecret(KeySpec given) throws InvalidKeySpecException {
        try {
            if (given instanceof AesCmacKdfParameterSpec) {
                return derive((AesCmacKdfParameterSpec) given);
            }
            KeyAttributesMap attributes = new KeyAttributesMap();
            byte[] value = {};
            if (given instanceof KeyAttributesMap) {
                attributes = (KeyAttributesMap) given;
            } else if (given instanceof SecretKeySpec) {
                value = ((SecretKeySpec) given).getEncoded();
            } else if (given instanceof DESedeKeySpec) {
                value = ((DESedeKeySpec) given).getKey();
            } else {
                throw Log.rejected(cluster,
                        new InvalidKeySpecException(
                                "to import a secret key, pass a KeyAttributesMap"));
            }
            ObjectClassType secret = ObjectClassType.SECRET_KEY;
            return (SecretKey) Import.encoded(cluster, secret, kind.type, value, attributes);
        } catch (Refusal | InvalidKeyException error) {
            throw new InvalidKeySpecException(error.getMessage(), error);
        }
    }

    private SecretKey derive(AesCmacKdfParameterSpec given) throws Refusal, InvalidKeyException {
        HsmKey base = Keys.check(cluster, given.base, KeyAttribute.DERIVE, "AES");
        AesCmacKdfFixedInputData input = given.input;
        Request request = base.request(Operation.DERIVE).add((byte) 0).add(input.counterBits);
        request.add(input.prefix).add(input.suffix).add((byte) kind.type.getNumber());
        return (SecretKey) HsmKey.read(cluster, Attributes.add(request, given.attributes).send());
    }

    @Override
    protected KeySpec engineGetKeySpec(SecretKey key, Class<?> wanted)
            throws InvalidKeySpecException {
        byte[] encoded = key == null ? null : key.getEncoded();
        if (encoded == null) {
            throw Log.rejected(cluster, new InvalidKeySpecException("the key can't leave the HSM"));
        }
        try {
            if (kind == SecretKind.DESEDE && wanted.isAssignableFrom(DESedeKeySpec.class)) {
                return new DESedeKeySpec(encoded);
            }
            if (wanted.isAssignableFrom(SecretKeySpec.class)) {
                return new SecretKeySpec(encoded, key.getAlgorithm());
            }
        } catch (InvalidKeyException error) {
            throw new InvalidKeySpecException(error.getMessage(), error);
        } finally {
            Arrays.fill(encoded, (byte) 0);
        }
        throw Log.rejected(cluster,
                new InvalidKeySpecException(
                        kind.name + " keys can't be converted to " + wanted.getSimpleName()));
    }

    @Override
    protected SecretKey engineTranslateKey(SecretKey key) throws InvalidKeyException {
        if (key instanceof HsmKey) {
            return (SecretKey) Keys.withAlgorithm(cluster, key, kind.name);
        }
        return (SecretKey) Import.sessionKey(cluster, key);
    }
}
