package com.cavium.cfm2;

import com.cavium.key.CaviumRSAPrivateKey;
import com.cavium.key.parameter.CaviumKeyGenAlgorithmParameterSpec;
import java.security.Key;

/** Keeps binary compatibility with programs compiled against an earlier {@link Util}. */
class UtilCompatibility {
    UtilCompatibility() {}

    /**
     * Calls {@code Util.rsaUnwrapKey}, but returns {@code Key} instead of {@code CaviumKey}. The
     * JVM matches methods by return type too, so binaries that expect {@code Key} link to this
     * method. Newly compiled code uses the one in {@link Util}, which hides it.
     *
     * @throws CFM2Exception if the HSM rejects the request
     */
    public static Key rsaUnwrapKey(CaviumRSAPrivateKey key, byte[] wrapped, String algorithm,
            int type, CaviumKeyGenAlgorithmParameterSpec attributes, String padding)
            throws CFM2Exception {
        return Util.rsaUnwrapKey(key, wrapped, algorithm, type, attributes, padding);
    }
}
