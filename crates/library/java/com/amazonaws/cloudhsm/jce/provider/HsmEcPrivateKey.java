package com.amazonaws.cloudhsm.jce.provider;

import java.security.interfaces.ECKey;
import java.security.spec.ECParameterSpec;

/**
 * A private EC key that doesn't implement {@code ECPrivateKey}. In older versions of Java, SunEC
 * would accept such a key and then fail when signing.
 */
class HsmEcPrivateKey extends HsmPrivateKey implements ECKey {
    private static final long serialVersionUID = 1;

    HsmEcPrivateKey(int cluster, Description description) {
        super(cluster, description);
    }

    @Override
    public ECParameterSpec getParams() {
        return description().curveParameters();
    }
}
