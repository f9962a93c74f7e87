package com.cavium.cfm2;

import com.cavium.key.parameter.CaviumAESKeyGenParameterSpec;
import com.cavium.key.parameter.CaviumDESKeyGenParameterSpec;
import com.cavium.key.parameter.CaviumKeyGenAlgorithmParameterSpec;
import com.cavium.key.parameter.CaviumRSAKeyGenParameterSpec;
import java.math.BigInteger;
import java.security.Key;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import javax.crypto.KeyGenerator;

/** Generates keys in one call, using the registered {@code Cavium} provider. */
public final class Generator {
    private Generator() {}

    /**
     * Generates an RSA key pair.
     *
     * @throws CFM2Exception if the HSM rejects the request
     */
    public static KeyPair generateRSAKeyPair(int size, BigInteger exponent, String publicLabel,
            String privateLabel, boolean isExtractable, boolean isPersistent) throws CFM2Exception {
        return Connection.run(() -> {
            KeyPairGenerator pairs = KeyPairGenerator.getInstance("RSA", "Cavium");
            pairs.initialize(new CaviumRSAKeyGenParameterSpec(
                    size, exponent, publicLabel, privateLabel, isExtractable, isPersistent));
            return pairs.generateKeyPair();
        });
    }

    /**
     * Generates an AES key.
     *
     * @throws CFM2Exception if the HSM rejects the request
     */
    public static Key generateAESKey(int size, String label, boolean isExtractable,
            boolean isPersistent) throws CFM2Exception {
        return generate(
                "AES", new CaviumAESKeyGenParameterSpec(size, label, isExtractable, isPersistent));
    }

    /**
     * Generates a Triple DES key.
     *
     * @throws CFM2Exception if the HSM rejects the request
     */
    public static Key generateDESKey(String label, boolean isExtractable, boolean isPersistent)
            throws CFM2Exception {
        return generate("DESede",
                new CaviumDESKeyGenParameterSpec(192, label, isExtractable, isPersistent));
    }

    private static Key generate(String algorithm, CaviumKeyGenAlgorithmParameterSpec attributes)
            throws CFM2Exception {
        return Connection.run(() -> {
            KeyGenerator keys = KeyGenerator.getInstance(algorithm, "Cavium");
            keys.init(attributes);
            return keys.generateKey();
        });
    }
}
