package com.amazonaws.cloudhsm.jce.provider;

import java.math.BigInteger;
import java.security.interfaces.RSAPrivateCrtKey;

/** A private RSA key. Its private components are null unless the key can be extracted. */
public final class CloudHsmRsaPrivateCrtKey extends HsmPrivateKey implements RSAPrivateCrtKey {
    private static final long serialVersionUID = 1;

    CloudHsmRsaPrivateCrtKey(int cluster, Description description) {
        super(cluster, description);
    }

    @Override
    public BigInteger getModulus() {
        return description().modulusNumber();
    }

    @Override
    public BigInteger getPublicExponent() {
        return description().exponentNumber();
    }

    @Override
    public BigInteger getPrivateExponent() {
        return rsaNumber(RSAPrivateCrtKey::getPrivateExponent);
    }

    @Override
    public BigInteger getPrimeP() {
        return rsaNumber(RSAPrivateCrtKey::getPrimeP);
    }

    @Override
    public BigInteger getPrimeQ() {
        return rsaNumber(RSAPrivateCrtKey::getPrimeQ);
    }

    @Override
    public BigInteger getPrimeExponentP() {
        return rsaNumber(RSAPrivateCrtKey::getPrimeExponentP);
    }

    @Override
    public BigInteger getPrimeExponentQ() {
        return rsaNumber(RSAPrivateCrtKey::getPrimeExponentQ);
    }

    @Override
    public BigInteger getCrtCoefficient() {
        return rsaNumber(RSAPrivateCrtKey::getCrtCoefficient);
    }
}
