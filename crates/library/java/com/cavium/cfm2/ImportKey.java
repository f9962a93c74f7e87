package com.cavium.cfm2;

import com.amazonaws.cloudhsm.jce.jni.Dialect;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.provider.Import;
import com.cavium.key.CaviumKey;
import com.cavium.key.parameter.CaviumKeyGenAlgorithmParameterSpec;
import java.security.InvalidKeyException;
import java.security.Key;

/** Imports keys from other providers. */
public final class ImportKey {
    private ImportKey() {}

    /**
     * Imports a key with the given attributes.
     *
     * @throws InvalidKeyException if the key is already a {@code CaviumKey} or can't be imported
     */
    public static Key importKey(Key key, CaviumKeyGenAlgorithmParameterSpec attributes)
            throws InvalidKeyException {
        if (key instanceof CaviumKey) {
            throw new InvalidKeyException(
                    "The key is an instance of CaviumKey and cannot be imported");
        }
        try {
            Connection.ensureOpen();
            return Import.key(Dialect.cluster(), key, attributes);
        } catch (Refusal refusal) {
            throw new InvalidKeyException(refusal.getMessage(), refusal);
        }
    }
}
