import com.amazonaws.cloudhsm.CloudHsmKeyAttributes;
import com.amazonaws.cloudhsm.CloudHsmKeyAttributesMap;
import com.amazonaws.cloudhsm.CloudHsmKeyPairAttributesMap;
import com.amazonaws.cloudhsm.jce.jni.exception.AttributeException;
import com.cavium.asn1.Encoder;
import com.cavium.cfm2.CFM2Exception;
import com.cavium.cfm2.ImportKey;
import com.cavium.cfm2.LoginManager;
import com.cavium.cfm2.Util;
import com.cavium.crypto.parameter.CaviumUnwrapParameterSpec;
import com.cavium.key.CaviumAESKey;
import com.cavium.key.CaviumECPrivateKey;
import com.cavium.key.CaviumKey;
import com.cavium.key.CaviumKeyAttributes;
import com.cavium.key.CaviumRSAPrivateKey;
import com.cavium.key.CaviumRSAPublicKey;
import com.cavium.key.parameter.CaviumAESKeyGenParameterSpec;
import com.cavium.key.parameter.CaviumDESKeyGenParameterSpec;
import com.cavium.key.parameter.CaviumECGenParameterSpec;
import com.cavium.key.parameter.CaviumGenericSecretKeyGenParameterSpec;
import com.cavium.key.parameter.CaviumKeyGenAlgorithmParameterSpec;
import com.cavium.key.parameter.CaviumRSAKeyGenParameterSpec;
import com.cavium.provider.CaviumProvider;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.math.BigInteger;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Security;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.Collections;
import java.util.Date;
import java.util.Random;
import javax.crypto.Cipher;
import javax.crypto.KeyAgreement;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.DESedeKeySpec;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** Tests the Client SDK 3 classes, and how their keys interoperate with the JDK's providers. */
public class Client3 extends Checks {
    private static final BigInteger EXPONENT = BigInteger.valueOf(65537);

    public static void main(String[] arguments) throws Exception {
        Provider provider = new CaviumProvider();
        Security.addProvider(provider);
        LoginManager.getInstance().login("PARTITION_1", "example_user", "example_pwd");
        for (Provider.Service service : provider.getServices()) {
            require(service.newInstance(null) != null, service.getAlgorithm());
        }
        generateKeys();
        findKeys();
        sign();
        encrypt();
        wrap();
        agree();
        importKeys();
        storeCertificate();
        LoginManager.getInstance().logout();
        System.out.println("done");
    }

    private static SecretKey aes(String label, boolean isExtractable, boolean isPersistent)
            throws Exception {
        KeyGenerator keys = KeyGenerator.getInstance("AES", "Cavium");
        keys.init(new CaviumAESKeyGenParameterSpec(256, label, isExtractable, isPersistent));
        return keys.generateKey();
    }

    private static KeyPair rsa(String publicLabel, String privateLabel, boolean isExtractable)
            throws Exception {
        KeyPairGenerator pairs = KeyPairGenerator.getInstance("rsa", "Cavium");
        pairs.initialize(new CaviumRSAKeyGenParameterSpec(
                2048, EXPONENT, publicLabel, privateLabel, isExtractable, false));
        return pairs.generateKeyPair();
    }

    private static KeyPair ec(String curve) throws Exception {
        KeyPairGenerator pairs = KeyPairGenerator.getInstance("EC", "Cavium");
        pairs.initialize(new CaviumECGenParameterSpec(curve));
        return pairs.generateKeyPair();
    }

    private static void generateKeys() throws Exception {
        CaviumKey key = (CaviumKey) aes("hidden", false, false);
        require(key.getLabel().equals("hidden") && key.getSize() == 256, "label and size");
        require(!key.isExtractable() && !key.isPersistent(), "a hidden session key");
        require(key.getEncoded() == null, "no bytes");
        Util.persistKey(key);
        require(key.isPersistent(), "it is permanent now");
        KeyGenerator keys = KeyGenerator.getInstance("AES", "Cavium");
        keys.init(192);
        CaviumKey unnamed = (CaviumKey) keys.generateKey();
        require(!unnamed.getLabel().isEmpty(), "a random label");
        require(unnamed.getEncoded().length == 24, "extractable, unless the program forbids it");
        CloudHsmKeyAttributesMap attributes = new CloudHsmKeyAttributesMap.Builder()
                                                      .put(CloudHsmKeyAttributes.CKA_LABEL, "own")
                                                      .put(CloudHsmKeyAttributes.CKA_WRAP, false)
                                                      .build();
        keys.init(new CaviumAESKeyGenParameterSpec(256, attributes));
        CaviumKey own = (CaviumKey) keys.generateKey();
        attributes = own.getCloudHsmKeyAttributesMap();
        require(attributes.get(CloudHsmKeyAttributes.CKA_WRAP).equals(false), "may not wrap");
        require(attributes.get(CloudHsmKeyAttributes.CKA_SIGN).equals(true), "but sign");
        require(attributes.get(CloudHsmKeyAttributes.CKA_LABEL).equals("own"), "label");

        KeyPairGenerator pairs = KeyPairGenerator.getInstance("EC", "Cavium");
        CloudHsmKeyPairAttributesMap both =
                new CloudHsmKeyPairAttributesMap.Builder().withPrivate(attributes).build();
        pairs.initialize(new CaviumECGenParameterSpec(CaviumECGenParameterSpec.K256, both));
        CaviumKey half = (CaviumKey) pairs.generateKeyPair().getPrivate();
        require(half.getLabel().equals("own"), "a pair with attributes");

        // Client SDK 3 can generate Triple DES keys even in FIPS mode.
        keys = KeyGenerator.getInstance("DESede", "Cavium");
        keys.init(new CaviumDESKeyGenParameterSpec(168, "triple", true, false));
        require(keys.generateKey().getEncoded().length == 24, "168 bits have 24 bytes");
        assertThrows(InvalidAlgorithmParameterException.class, "100 bits",
                ()
                        -> KeyGenerator.getInstance("AES", "Cavium")
                                   .init(new CaviumAESKeyGenParameterSpec(100, "x", true, false)));
        AttributeException weak = assertThrows(AttributeException.class, "FIPS policies", () -> {
            KeyPairGenerator weakPairs = KeyPairGenerator.getInstance("RSA", "Cavium");
            weakPairs.initialize(new CaviumRSAKeyGenParameterSpec(1024, EXPONENT));
            weakPairs.generateKeyPair();
        });
        require(((CFM2Exception) weak.getCause()).getStatus() == 0xb3, "the HSM's code");
        require(KeyPairGenerator.getInstance("RSA", "Cavium").generateKeyPair().getPublic()
                                instanceof PublicKey,
                "a pair without parameters");
    }

    private static void findKeys() throws Exception {
        CaviumKey first = (CaviumKey) aes("twice", true, true);
        CaviumKey second = (CaviumKey) aes("twice", true, false);
        Util.persistKey(second);
        long[] handles = {0};
        Util.findKey("twice", handles);
        require(handles[0] == first.getHandle(), "the first one");
        require(Collections.list(Util.findAllKeys("twice")).size() == 2, "both");
        KeyStore store = KeyStore.getInstance("cavium");
        store.load(null, "example_user:example_pwd".toCharArray());
        require(store.getKey("twice", null).equals(first), "the first one");
        require(store.size() == Collections.list(Util.findAllKeys(null)).size(), "all keys");
        assertThrows(KeyStoreException.class, "read-only",
                () -> store.setKeyEntry("x", second, null, null));

        CaviumKeyAttributes attributes = new CaviumKeyAttributes(Util.getKeyAttributes(handles[0]));
        require(attributes.getKeyType() == CaviumKeyAttributes.KEY_TYPE_AES, "type");
        CaviumKey same = new CaviumAESKey(handles[0], attributes);
        require(Arrays.equals(Util.exportKey(handles[0]), same.getEncoded()), "its bytes");
        Util.deleteKey(same);
        CFM2Exception gone = assertThrows(
                CFM2Exception.class, "object handle", () -> Util.getKeyAttributes(handles[0]));
        require(gone.getStatus() == 0xa8, "the code of key_mgmt_util");

        // If both keys of a pair have the same label, as they do when key_mgmt_util generates them,
        // getKey must return the private key.
        KeyPair pair = rsa("pair", "pair", false);
        require(store.getKey("pair", null).equals(pair.getPrivate()), "the private key");
    }

    private static void sign() throws Exception {
        byte[] message = "a message".getBytes();
        KeyPair hidden = rsa("rsa:public", "rsa", false);
        for (String name : new String[] {"SHA1withRSA", "SHA512withRSA/PSS", "SHA256withECDSA"}) {
            KeyPair pair = name.endsWith("ECDSA") ? ec("prime256v1") : hidden;
            // No provider is specified, so the JCA must select the one that holds the key.
            Signature signature = Signature.getInstance(name);
            signature.initSign(pair.getPrivate());
            signature.update(message);
            byte[] signed = signature.sign();
            require(signature.getProvider().getName().equals("Cavium"), name);
            signature = Signature.getInstance(name, "Cavium");
            signature.initVerify(pair.getPublic());
            signature.update(message);
            require(signature.verify(signed), name);
        }
        Mac mac = Mac.getInstance("HmacSHA256", "Cavium");
        mac.init(aes("mac", true, false));
        require(mac.doFinal(message).length == 32, "HMAC with an AES key");
    }

    private static void encrypt() throws Exception {
        byte[] message = new byte[1000];
        new Random(3).nextBytes(message);
        SecretKey key = aes("data", true, false);
        for (String name : new String[] {"AES/CBC/PKCS5Padding", "AES/GCM/NoPadding"}) {
            boolean isGcm = name.contains("GCM");
            Cipher cipher = Cipher.getInstance(name, "Cavium");
            cipher.init(Cipher.ENCRYPT_MODE, key);
            byte[] encrypted = cipher.doFinal(message);
            byte[] vector = cipher.getIV();
            Cipher java = Cipher.getInstance(name, "SunJCE");
            java.init(Cipher.DECRYPT_MODE, key,
                    isGcm ? new GCMParameterSpec(128, vector) : new IvParameterSpec(vector));
            require(Arrays.equals(java.doFinal(encrypted), message), name);
            if (isGcm) {
                // Some applications append a 4-byte counter to the IV. Decryption must ignore it.
                cipher.init(Cipher.DECRYPT_MODE, key,
                        new GCMParameterSpec(128, Arrays.copyOf(vector, 16)));
                require(Arrays.equals(cipher.doFinal(encrypted), message), "16 bytes");
            }
        }
        KeyPair pair = rsa("cipher:public", "cipher", true);
        Cipher rsa = Cipher.getInstance("RSA", "Cavium");
        rsa.init(Cipher.ENCRYPT_MODE, pair.getPublic());
        byte[] encrypted = rsa.doFinal(new byte[] {1, 2});
        Cipher java = Cipher.getInstance("RSA/ECB/PKCS1Padding", "SunJCE");
        java.init(Cipher.DECRYPT_MODE, pair.getPrivate());
        require(Arrays.equals(java.doFinal(encrypted), new byte[] {1, 2}), "RSA");
    }

    private static void wrap() throws Exception {
        SecretKey wrapping = aes("wrapping", false, false);
        SecretKey wrapped = aes("wrapped", true, false);
        for (String name :
                new String[] {"AESWrap", "AESWrap/ECB/PKCS5Padding", "AES/GCM/NoPadding"}) {
            Cipher cipher = Cipher.getInstance(name, "Cavium");
            cipher.init(Cipher.WRAP_MODE, wrapping);
            byte[] bytes = cipher.wrap(wrapped);
            CloudHsmKeyAttributesMap attributes =
                    new CloudHsmKeyAttributesMap.Builder()
                            .put(CloudHsmKeyAttributes.CKA_LABEL, "unwrapped")
                            .build();
            cipher.init(Cipher.UNWRAP_MODE, wrapping,
                    new CaviumUnwrapParameterSpec(cipher.getIV(), attributes));
            CaviumKey unwrapped = (CaviumKey) cipher.unwrap(bytes, "AES", Cipher.SECRET_KEY);
            require(unwrapped.getLabel().equals("unwrapped"), "label");
            require(Arrays.equals(unwrapped.getEncoded(), wrapped.getEncoded()), name);
        }
        assertThrows(InvalidKeyException.class, "only for data",
                ()
                        -> Cipher.getInstance("AES/CBC/NoPadding", "Cavium")
                                   .init(Cipher.UNWRAP_MODE, wrapping));
        KeyPair pair = rsa("oaep:public", "oaep", false);
        Cipher java = Cipher.getInstance("RSA/ECB/OAEPWithSHA-1ANDMGF1Padding", "SunJCE");
        java.init(Cipher.WRAP_MODE, pair.getPublic());
        CaviumKey unwrapped = Util.rsaUnwrapKey((CaviumRSAPrivateKey) pair.getPrivate(),
                java.wrap(wrapped), "AES", Cipher.SECRET_KEY,
                new CaviumKeyGenAlgorithmParameterSpec("by RSA", true, true),
                "OAEPWithSHA-1ANDMGF1Padding");
        require(unwrapped.isPersistent(), "a permanent key");
        require(Arrays.equals(unwrapped.getEncoded(), wrapped.getEncoded()), "the same key");

        byte[] sealed =
                Util.rsaWrapKey((CaviumRSAPublicKey) pair.getPublic(), unwrapped, "OAEPPadding");
        // Resolve the method as a class compiled against an earlier jar would.
        MethodType earlier = MethodType.methodType(Key.class, CaviumRSAPrivateKey.class,
                byte[].class, String.class, int.class, CaviumKeyGenAlgorithmParameterSpec.class,
                String.class);
        require(MethodHandles.lookup().findStatic(Util.class, "rsaUnwrapKey", earlier) != null,
                earlier);
        unwrapped = Util.rsaUnwrapKey((CaviumRSAPrivateKey) pair.getPrivate(), sealed, "AES",
                Cipher.SECRET_KEY, new CaviumKeyGenAlgorithmParameterSpec("again", true, false),
                "OAEPPadding");
        require(Arrays.equals(unwrapped.getEncoded(), wrapped.getEncoded()), "there and back");
    }

    private static void agree() throws Exception {
        for (String curve : new String[] {"secp256r1", "secp384r1"}) {
            KeyPair ours = ec(curve);
            KeyPairGenerator pairs = KeyPairGenerator.getInstance("EC", "SunEC");
            pairs.initialize(new ECGenParameterSpec(curve));
            KeyPair theirs = pairs.generateKeyPair();
            KeyAgreement hsm = KeyAgreement.getInstance("ECDH", "Cavium");
            hsm.init(ours.getPrivate());
            hsm.doPhase(theirs.getPublic(), true);
            KeyAgreement java = KeyAgreement.getInstance("ECDH", "SunEC");
            java.init(theirs.getPrivate());
            java.doPhase(ours.getPublic(), true);
            int before = Collections.list(Util.findAllKeys(null)).size();
            require(Arrays.equals(hsm.generateSecret(), java.generateSecret()), curve);
            require(Collections.list(Util.findAllKeys(null)).size() == before, "no key is left");
            hsm.doPhase(theirs.getPublic(), true);
            require(hsm.generateSecret("HmacSHA256") instanceof CaviumAESKey, "a key in the HSM");
        }
    }

    private static void importKeys() throws Exception {
        KeyPairGenerator pairs = KeyPairGenerator.getInstance("RSA", "SunRsaSign");
        pairs.initialize(new CaviumRSAKeyGenParameterSpec(2048, EXPONENT, "a", "b", true, true));
        KeyPair software = pairs.generateKeyPair();
        CaviumKeyGenAlgorithmParameterSpec hidden =
                new CaviumKeyGenAlgorithmParameterSpec("imported", false, false);
        Key imported = ImportKey.importKey(software.getPrivate(), hidden);
        require(imported instanceof CaviumRSAPrivateKey && imported.getEncoded() == null, "RSA");
        assertThrows(InvalidKeyException.class, "instance of CaviumKey",
                () -> ImportKey.importKey(imported, hidden));
        byte[] secret = new byte[64];
        ImportKey.importKey(new SecretKeySpec(secret, "HmacSHA512"),
                new CaviumGenericSecretKeyGenParameterSpec(512, "secret", true, false));
        Key translated =
                KeyFactory.getInstance("RSA", "Cavium").translateKey(software.getPrivate());
        require(Arrays.equals(translated.getEncoded(), software.getPrivate().getEncoded()),
                "the same encoding");
        SecretKeyFactory factory = SecretKeyFactory.getInstance("DESede", "Cavium");
        SecretKey triple = KeyGenerator.getInstance("DESede", "SunJCE").generateKey();
        DESedeKeySpec numbers = (DESedeKeySpec) factory.getKeySpec(
                factory.translateKey(triple), DESedeKeySpec.class);
        require(Arrays.equals(numbers.getKey(), triple.getEncoded()), "Triple DES");
        KeyPair pair = ec("secp384r1");
        require(Util.convertX509ToECPublicKeySpec(
                            new X509EncodedKeySpec(pair.getPublic().getEncoded()))
                        .getW()
                        .equals(((java.security.interfaces.ECPublicKey) pair.getPublic()).getW()),
                "the same point");
        require(!(pair.getPrivate() instanceof java.security.interfaces.ECPrivateKey)
                        && pair.getPrivate() instanceof CaviumECPrivateKey,
                "Java's own provider leaves it alone");

        // A key from another provider is imported when it is used, and stays in the HSM.
        int before = Collections.list(Util.findAllKeys(null)).size();
        Signature signature = Signature.getInstance("SHA256withRSA", "Cavium");
        signature.initSign(software.getPrivate());
        signature.sign();
        require(Collections.list(Util.findAllKeys(null)).size() == before + 1, "one key more");
    }

    /** Builds a certificate with the helpers that AWS's samples use, and stores it. */
    private static void storeCertificate() throws Exception {
        KeyPair pair = rsa("web:public", "not yet web", false);
        byte[] algorithm =
                Encoder.encodeSequence(Encoder.encodeOid(new byte[] {0x2a, (byte) 0x86, 0x48,
                                               (byte) 0x86, (byte) 0xf7, 0x0d, 1, 1, 0x0d}),
                        Encoder.encodeNull());
        byte[] name = Encoder.encodeSequence(Encoder.encodeSet(Encoder.encodeSequence(
                Encoder.encodeOid(new byte[] {0x55, 4, 3}), Encoder.encodePrintableString("web"))));
        Date now = new Date();
        byte[] serial = Util.computeKCV(pair.getPublic().getEncoded());
        byte[] content = Encoder.encodeSequence(
                Encoder.encodeConstructed(
                        (byte) 0, Encoder.encodePositiveBigInteger(BigInteger.valueOf(2))),
                Encoder.encodePositiveBigInteger(new BigInteger(1, serial)), algorithm, name,
                Encoder.encodeSequence(Encoder.encodeUTCTime(now), Encoder.encodeUTCTime(now)),
                name, pair.getPublic().getEncoded());
        Signature signature = Signature.getInstance("SHA512withRSA", "Cavium");
        signature.initSign(pair.getPrivate());
        signature.update(content);
        byte[] encoded = Encoder.encodeSequence(
                content, algorithm, Encoder.encodeBitstring(signature.sign()));
        X509Certificate certificate =
                (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(
                        new ByteArrayInputStream(encoded));
        certificate.verify(pair.getPublic(), "SunRsaSign");
        require(certificate.getNotAfter().getTime() / 1000 == now.getTime() / 1000, "its time");

        char[] password = "secret1".toCharArray();
        KeyStore store = KeyStore.getInstance("LSKS", "Cavium");
        store.load(null, null);
        // setKeyEntry must change the key's label to the alias. keytool relies on this, because it
        // generates EC key pairs without a label.
        store.setKeyEntry("web", pair.getPrivate(), password, new Certificate[] {certificate});
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        store.store(file, password);
        store = KeyStore.getInstance("CloudHSM", "Cavium");
        store.load(new ByteArrayInputStream(file.toByteArray()), password);
        require(store.getCertificate("web").equals(certificate), "the file has the certificate");
        require(((CaviumKey) store.getKey("web", null)).isPersistent(), "the key is permanent");
    }
}
