package com.cavium.cfm2;

import com.cavium.key.CaviumRSAPrivateKey;
import com.cavium.key.parameter.CaviumKeyGenAlgorithmParameterSpec;
import java.security.Key;

/** Keeps binary compatibility with programs compiled against an earlier {@link Util}. */
class UtilCompatibility {
    UtilCompatibility() {}

    /**
     * The JVM finds a method by its return type, too. {@link Util} hides this one from the
     * compiler.
     *
     * @throws CFM2Exception if the HSM refuses it
     */
    public static Key rsaUnwrapKey(CaviumRSAPrivateKey key, byte[] wrapped, String algorithm,
            int type, CaviumKeyGenAlgorithmParameterSpec attributes, String padding)
            throws CFM2Exception {
        return Util.rsaUnwrapKey(key, wrapped, algorithm, type, attributes, padding);
    }
}
