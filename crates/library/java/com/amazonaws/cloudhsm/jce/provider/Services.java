package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Dialect;
import java.security.GeneralSecurityException;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Lists the JCA services of {@code CloudHsmProvider} and {@code CaviumProvider}. */
public final class Services {
    private final Provider provider;
    private final int cluster;
    private final List<Provider.Service> services = new ArrayList<>();

    private Services(Provider provider, int cluster) {
        this.provider = provider;
        this.cluster = cluster;
    }

    /**
     * Returns Client SDK 5's services. Raw ECDH is included only if the configuration allows it.
     */
    static List<Provider.Service> of(Provider provider, int cluster, boolean allowsRawEcdh) {
        Services services = new Services(provider, cluster);
        services.addCommon();
        services.addSdk5();
        if (allowsRawEcdh) {
            services.add("KeyAgreement", () -> new HsmSharedSecret(cluster), "ECDH");
        }
        return services.services;
    }

    /** Returns Client SDK 3's services. */
    public static List<Provider.Service> ofClient3(Provider provider, int cluster) {
        Services services = new Services(provider, cluster);
        services.addCommon();
        services.add("KeyAgreement", () -> new HsmSharedSecret(cluster), "ECDH");
        services.add("KeyStore", () -> new ReadOnlyKeyStore(cluster), "Cavium");
        // AWS calls this type CloudHSM, and Azure calls it LSKS.
        services.add("KeyStore", () -> new HsmKeyStore(cluster), "CloudHSM", "LSKS");
        services.add("SecureRandom", () -> new HsmRandom(cluster), "X9-17-RNG");
        // Register the short names "AESWrap", "RSA" and "RSAAESWrap", which imply a mode and
        // padding. There is no cipher named just "AES", because AWS and Azure disagree on its
        // meaning.
        services.cipher("AES", null, WrapMode.AES_NO_PADDING, false, null, "AESWrap");
        services.cipher("RSA", CipherMode.RSA_PKCS1, WrapMode.RSA_PKCS1, false, null, "RSA");
        services.cipher("RSA", null, WrapMode.RSA_AES, false, Hash.SHA1, "RSAAESWrap");
        return services.services;
    }

    /** Adds the services that both SDKs have. */
    private void addCommon() {
        addSignatures();
        addKeys();
        addCiphers();
        for (Hash hash : Hash.values()) {
            add("MessageDigest", () -> SoftwareProviders.digest(hash.name), hash.name);
        }
        add("SecureRandom", () -> new HsmRandom(cluster), "AES-CTR-DRBG");
    }

    /** Adds the services that are specific to Client SDK 5. */
    private void addSdk5() {
        signature(SignatureScheme.PSS, null, "RSASSA-PSS");
        signature(SignatureScheme.ED25519, null, "Ed25519", "EdDSA");
        signature(SignatureScheme.ED25519PH, Hash.SHA512, "Ed25519ph");
        // Bouncy Castle requests ML-DSA by names such as ML-DSA-44, so register those as aliases.
        signature(SignatureScheme.MLDSA, null, "ML-DSA", "ML-DSA-44", "ML-DSA-65", "ML-DSA-87");
        signature(SignatureScheme.MLDSA_MU, null, "ML-DSA-EXTERNAL-MU");
        pairs(PairKind.ED25519);
        pairs(PairKind.MLDSA);
        for (Hash hash : Hash.values()) {
            String agreement = "ECDHwithX963" + hash.name() + "KDF";
            add("KeyAgreement", () -> new HsmKeyAgreement(cluster, hash), agreement);
        }
        add("KeyStore", () -> new HsmKeyStore(cluster), CloudHsmProvider.CLOUDHSM_KEYSTORE_TYPE);
    }

    private void addSignatures() {
        for (Hash hash : Hash.values()) {
            String name = hash.name();
            signature(SignatureScheme.RSA, hash, name + "withRSA");
            signature(SignatureScheme.PSS, hash, name + "withRSA/PSS", name + "withRSAandMGF1");
            signature(SignatureScheme.ECDSA, hash, name + "withECDSA");
        }
        signature(SignatureScheme.RSA, null, "NONEwithRSA");
        signature(SignatureScheme.ECDSA, null, "NONEwithECDSA");
    }

    private void signature(SignatureScheme scheme, Hash hash, String... names) {
        add("Signature", () -> new HsmSignature(cluster, scheme, hash), names);
    }

    private void addKeys() {
        pairs(PairKind.RSA);
        pairs(PairKind.EC);
        for (SecretKind kind : SecretKind.values()) {
            add("KeyGenerator", () -> new HsmKeyGenerator(cluster, kind), kind.name);
            add("SecretKeyFactory", () -> new HsmSecretKeyFactory(cluster, kind), kind.name);
        }
        for (Hash hash : Hash.values()) {
            String name = "Hmac" + hash.name();
            add("KeyGenerator", () -> new HsmKeyGenerator(cluster, SecretKind.GENERIC), name);
            add("Mac", () -> new HsmMac(cluster, hash), name);
        }
        add("Mac", () -> new HsmMac(cluster, null), "AESCMAC");
    }

    private void pairs(PairKind kind) {
        add("KeyPairGenerator", () -> new HsmKeyPairGenerator(cluster, kind), kind.names());
        add("KeyFactory", () -> new HsmKeyFactory(cluster, kind), kind.names());
    }

    private void addCiphers() {
        boolean isClient5 = Dialect.of(cluster) == null;
        for (String algorithm : new String[] {"AES", "DESede"}) {
            for (CipherMode mode : new CipherMode[] {CipherMode.ECB, CipherMode.CBC}) {
                String name = algorithm + "/" + mode + "/";
                boolean unwraps = isClient5 && algorithm.equals("AES") && mode == CipherMode.CBC;
                WrapMode wrapping = unwraps ? WrapMode.AES_CBC : null;
                cipher(algorithm, mode, wrapping, false, null, name + "NoPadding");
                cipher(algorithm, mode, null, true, null, name + "PKCS5Padding");
            }
        }
        cipher("AES", CipherMode.CTR, null, false, null, "AES/CTR/NoPadding");
        cipher("AES", CipherMode.GCM, WrapMode.GCM, false, null, "AES/GCM/NoPadding");
        cipher("AES", null, WrapMode.AES_NO_PADDING, false, null, "AESWrap/ECB/NoPadding");
        cipher("AES", null, WrapMode.AES_PKCS5_PADDING, false, null, "AESWrap/ECB/PKCS5Padding");
        cipher("AES", null, WrapMode.AES_ZERO_PADDING, false, null, "AESWrap/ECB/ZeroPadding");
        cipher("RSA", CipherMode.RSA_PKCS1, WrapMode.RSA_PKCS1, false, null,
                "RSA/ECB/PKCS1Padding");
        cipher("RSA", CipherMode.RSA_BLOCK, null, false, null, "RSA/ECB/NoPadding");
        oaep(Hash.SHA1, "OAEPPadding");
        for (Hash hash : Hash.values()) {
            oaep(hash, "OAEPWith" + hash.name + "ANDMGF1Padding");
        }
    }

    private void oaep(Hash hash, String padding) {
        cipher("RSA", CipherMode.RSA_OAEP, WrapMode.RSA_OAEP, false, hash, "RSA/ECB/" + padding);
        cipher("RSA", null, WrapMode.RSA_AES, false, hash, "RSAAESWrap/ECB/" + padding);
    }

    private void cipher(String algorithm, CipherMode mode, WrapMode wrapping, boolean isPadded,
            Hash hash, String name) {
        CipherKind kind = new CipherKind(algorithm, mode, wrapping, isPadded, hash);
        add("Cipher", () -> new HsmCipher(cluster, kind), name);
    }

    /** Adds a service. The first name is its algorithm, and the others are aliases. */
    private void add(String type, Factory factory, String... names) {
        List<String> others = Arrays.asList(names).subList(1, names.length);
        services.add(new Service(provider, cluster, type, factory, names[0], others));
    }

    /** Creates a service's implementation. */
    private interface Factory {
        Object create() throws GeneralSecurityException;
    }

    private static final class Service extends Provider.Service {
        private final int cluster;
        private final Factory factory;

        Service(Provider provider, int cluster, String type, Factory factory, String name,
                List<String> others) {
            super(provider, type, name, Services.class.getName() + "." + type, others, null);
            this.cluster = cluster;
            this.factory = factory;
        }

        @Override
        public Object newInstance(Object parameter) throws NoSuchAlgorithmException {
            try {
                return factory.create();
            } catch (GeneralSecurityException error) {
                throw new NoSuchAlgorithmException(error);
            }
        }

        /**
         * Returns whether the service can use a key. An HSM key must be in the provider's own
         * cluster. A software key is accepted only by the Client SDK 3 provider, which imports it.
         */
        @Override
        public boolean supportsParameter(Object parameter) {
            return parameter instanceof HsmKey ? ((HsmKey) parameter).cluster == cluster
                                               : Dialect.of(cluster) != null;
        }
    }
}
