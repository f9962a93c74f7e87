package com.amazonaws.cloudhsm.jce.provider;

import java.security.interfaces.ECKey;
import java.security.spec.ECParameterSpec;

/**
 * A private EC key that deliberately doesn't implement {@code ECPrivateKey}. If it did, SunEC in
 * older versions of Java would accept the key and then fail when signing.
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
