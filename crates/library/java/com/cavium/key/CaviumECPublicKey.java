package com.cavium.key;

import java.security.interfaces.ECPublicKey;
import java.security.spec.ECParameterSpec;
import java.security.spec.ECPoint;

/** A public EC key. */
public class CaviumECPublicKey extends CaviumKey implements ECPublicKey {
    private static final long serialVersionUID = 1;

    /** Constructs a key from its handle and its attributes from {@code Util.getKeyAttributes}. */
    public CaviumECPublicKey(long handle, CaviumKeyAttributes attributes) {
        super(handle, attributes);
    }

    @Override
    public ECParameterSpec getParams() {
        return description().curveParameters();
    }

    @Override
    public ECPoint getW() {
        return description().point();
    }
}
