package com.cavium.cfm2;

import com.cavium.key.CaviumRSAPrivateKey;
import com.cavium.key.parameter.CaviumKeyGenAlgorithmParameterSpec;
import java.security.Key;

/** Keeps binary compatibility with programs compiled against an earlier {@link Util}. */
class UtilCompatibility {
    UtilCompatibility() {}

    /**
     * The variant that returns {@code Key}. The JVM resolves methods by return type too, so
     * existing binaries link to this one, while {@link Util} hides it from the compiler.
     *
     * @throws CFM2Exception if the HSM rejects the request
     */
    public static Key rsaUnwrapKey(CaviumRSAPrivateKey key, byte[] wrapped, String algorithm,
            int type, CaviumKeyGenAlgorithmParameterSpec attributes, String padding)
            throws CFM2Exception {
        return Util.rsaUnwrapKey(key, wrapped, algorithm, type, attributes, padding);
    }
}
