import com.amazonaws.cloudhsm.jce.jni.MldsaAlgorithm;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMapBuilder;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidKeyException;
import java.security.InvalidParameterException;
import java.security.Key;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.PublicKey;
import java.security.Security;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.NamedParameterSpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.Date;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Tests the Java interfaces and algorithm names of EC, Ed25519 and ML-DSA keys, which vary by Java
 * version.
 */
public class Pairs extends Checks {
    private static final Provider OTHER = new BouncyCastleProvider();
    private static final int JAVA = Runtime.version().feature();

    public static void main(String[] arguments) throws Exception {
        Security.addProvider(new CloudHsmProvider());
        ec();
        ed25519();
        mlDsa();
        System.out.println("done");
    }

    private static void ec() throws Exception {
        KeyPair pair = KeyPairGenerator.getInstance("EC", "CloudHSM").generateKeyPair();
        sign("SHA256withECDSA", pair.getPrivate(), pair.getPublic());
        require(JAVA < 25 || pair.getPrivate() instanceof ECPrivateKey, "JWT libraries need it");

        // Bouncy Castle's keys report ECDSA as their algorithm, rather than EC.
        KeyPairGenerator pairs = KeyPairGenerator.getInstance("ECDSA", OTHER);
        pairs.initialize(256);
        KeyPair software = pairs.generateKeyPair();
        Key imported = KeyFactory.getInstance("EC", "CloudHSM").translateKey(software.getPrivate());
        sign("SHA256withECDSA", (PrivateKey) imported, software.getPublic());
    }

    private static void ed25519() throws Exception {
        KeyPairGenerator pairs = KeyPairGenerator.getInstance("EdDSA", "CloudHSM");
        pairs.initialize(new NamedParameterSpec("Ed25519"));
        KeyPair pair = pairs.generateKeyPair();
        sign("Ed25519", pair.getPrivate(), pair.getPublic());
        assertThrows(InvalidAlgorithmParameterException.class,
                () -> pairs.initialize(new NamedParameterSpec("Ed448")));
        assertThrows(InvalidParameterException.class, () -> pairs.initialize(448));

        KeyFactory keys = KeyFactory.getInstance(pair.getPublic().getAlgorithm(), "CloudHSM");
        for (Provider provider :
                new Provider[] {OTHER, JAVA < 15 ? OTHER : Security.getProvider("SunEC")}) {
            KeyPair software = KeyPairGenerator.getInstance("Ed25519", provider).generateKeyPair();
            require(keys.translateKey(software.getPublic()).equals(software.getPublic()), provider);
            sign("Ed25519", (PrivateKey) keys.translateKey(software.getPrivate()),
                    software.getPublic());
        }
        Key large = KeyPairGenerator.getInstance("Ed448", OTHER).generateKeyPair().getPrivate();
        assertThrows(InvalidKeyException.class, () -> keys.translateKey(large));
    }

    private static void mlDsa() throws Exception {
        KeyPairGenerator pairs = KeyPairGenerator.getInstance("ML-DSA", "CloudHSM");
        pairs.initialize(new KeyPairAttributesMapBuilder()
                                 .withPublic(KeyAttribute.MLDSA_ALGORITHM, MldsaAlgorithm.MlDsa44)
                                 .withPrivate(KeyAttribute.LABEL, "lattice")
                                 .build());
        KeyPair pair = pairs.generateKeyPair();
        KeyFactory keys = KeyFactory.getInstance("ML-DSA", "CloudHSM");
        X509EncodedKeySpec encoded = keys.getKeySpec(pair.getPublic(), X509EncodedKeySpec.class);
        assertThrows(
                InvalidKeySpecException.class, "can't import", () -> keys.generatePublic(encoded));

        // Build a certificate for the ML-DSA key. The key store must accept it even if this JDK
        // doesn't support ML-DSA.
        X500Name name = new X500Name("CN=lattice");
        X509v3CertificateBuilder builder =
                new X509v3CertificateBuilder(name, BigInteger.ONE, new Date(), new Date(), name,
                        SubjectPublicKeyInfo.getInstance(encoded.getEncoded()));
        PrivateKey issuer =
                KeyPairGenerator.getInstance("EC", "SunEC").generateKeyPair().getPrivate();
        Certificate[] chain = {new JcaX509CertificateConverter().getCertificate(
                builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(issuer)))};
        char[] password = "secret1".toCharArray();
        KeyStore store = KeyStore.getInstance("CloudHSM");
        store.load(null, null);
        store.setKeyEntry("lattice", pair.getPrivate(), password, chain);
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        store.store(file, password);
        store.load(new ByteArrayInputStream(file.toByteArray()), password);
        require(Arrays.equals(store.getCertificateChain("lattice"), chain), "its certificate");
    }

    /** Signs without specifying a provider, and verifies the signature with Bouncy Castle. */
    private static void sign(String algorithm, PrivateKey key, PublicKey other) throws Exception {
        Signature signature = Signature.getInstance(algorithm);
        signature.initSign(key);
        byte[] signed = signature.sign();
        signature = Signature.getInstance(algorithm, OTHER);
        signature.initVerify(KeyFactory.getInstance(other.getAlgorithm(), OTHER)
                                     .generatePublic(new X509EncodedKeySpec(other.getEncoded())));
        require(signature.verify(signed), algorithm);
    }
}
