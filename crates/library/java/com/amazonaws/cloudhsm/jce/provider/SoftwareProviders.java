package com.amazonaws.cloudhsm.jce.provider;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Security;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;

/** Gets software implementations from other providers, regardless of provider order. */
final class SoftwareProviders {
    private SoftwareProviders() {}

    static MessageDigest digest(String algorithm) throws NoSuchAlgorithmException {
        return MessageDigest.getInstance(algorithm, provider("MessageDigest", algorithm));
    }

    static KeyStore fileStore() throws GeneralSecurityException {
        return KeyStore.getInstance("PKCS12", provider("KeyStore", "PKCS12"));
    }

    static KeyPairGenerator pairs(String algorithm) throws NoSuchAlgorithmException {
        return KeyPairGenerator.getInstance(algorithm, provider("KeyPairGenerator", algorithm));
    }

    static PrivateKey privateKey(String algorithm, byte[] encoded) throws GeneralSecurityException {
        KeyFactory factory = KeyFactory.getInstance(algorithm, provider("KeyFactory", algorithm));
        return factory.generatePrivate(new PKCS8EncodedKeySpec(encoded));
    }

    /** Decodes a public key with the JDK's own provider, even if another one is preferred. */
    static PublicKey jdkPublicKey(String algorithm, byte[] encoded)
            throws GeneralSecurityException {
        String other = algorithm.equals("ML-DSA") ? "SUN" : "SunEC";
        String provider = algorithm.equals("RSA") ? "SunRsaSign" : other;
        KeyFactory factory = KeyFactory.getInstance(algorithm, provider);
        return factory.generatePublic(new X509EncodedKeySpec(encoded));
    }

    /** Returns the first provider of a service, skipping the CloudHSM providers. */
    private static Provider provider(String service, String algorithm)
            throws NoSuchAlgorithmException {
        for (Provider provider : Security.getProviders()) {
            Provider.Service found = provider.getService(service, algorithm);
            // Recognize kmu's own services by class name, because they may have been loaded by
            // another class loader.
            if (found != null && !found.getClassName().startsWith(Services.class.getName())) {
                return provider;
            }
        }
        throw new NoSuchAlgorithmException("Java has no " + service + " " + algorithm);
    }
}
