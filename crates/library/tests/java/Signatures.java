import com.amazonaws.cloudhsm.jce.jni.MldsaAlgorithm;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Security;
import java.security.Signature;
import java.security.spec.MGF1ParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.PSSParameterSpec;
import java.security.spec.X509EncodedKeySpec;

/**
 * Tests the signature algorithms. If the JDK supports an algorithm, its own provider verifies the
 * HSM's signatures.
 */
public class Signatures extends Checks {
    private static final byte[] MESSAGE = new byte[1000];

    public static void main(String[] arguments) throws Exception {
        Security.addProvider(new CloudHsmProvider());
        KeyPairGenerator pairs = KeyPairGenerator.getInstance("RSA", "CloudHSM");
        pairs.initialize(2048);
        KeyPair rsa = pairs.generateKeyPair();
        KeyPair[] curves = {
                pair("EC", EcParams.EC_CURVE_PRIME256),
                pair("EC", EcParams.EC_CURVE_PRIME384),
        };
        KeyPair unknownToJava = pair("EC", EcParams.EC_CURVE_SECP256);
        for (String hash : new String[] {"SHA1", "SHA224", "SHA256", "SHA384", "SHA512"}) {
            check(rsa, hash + "withRSA", null);
            check(rsa, hash + "withRSA/PSS", pss(hash));
            for (KeyPair curve : curves) {
                check(curve, hash + "withECDSA", null);
            }
            sign(unknownToJava, hash + "withECDSA", null);
        }
        check(rsa, "RSASSA-PSS", pss("SHA256"));
        KeyPair edwards = pair("Ed25519", null);
        sign(edwards, "Ed25519ph", null);
        // A second provider means that the JDK supports Ed25519 too (Java 15 and later).
        if (Security.getProviders("Signature.Ed25519").length > 1) {
            check(edwards, "Ed25519", null);
            KeyPair software = KeyPairGenerator.getInstance("Ed25519", "SunEC").generateKeyPair();
            check(imported(software), "Ed25519", null);
        } else {
            sign(edwards, "Ed25519", null);
        }
        KeyPair lattice = pair("ML-DSA", null);
        // A second provider means that the JDK supports ML-DSA too (Java 24 and later).
        if (Security.getProviders("Signature.ML-DSA").length > 1) {
            check(lattice, "ML-DSA", null);
        } else {
            sign(lattice, "ML-DSA", null);
        }
        System.out.println("done");
    }

    /**
     * Imports a key pair: the public key from its encoding, and the private key from attributes.
     */
    private static KeyPair imported(KeyPair pair) throws Exception {
        KeyFactory keys = KeyFactory.getInstance("Ed25519", "CloudHSM");
        keys.generatePrivate(new PKCS8EncodedKeySpec(pair.getPrivate().getEncoded()));
        KeyAttributesMap privateKey = new KeyAttributesMap();
        privateKey.put(KeyAttribute.VALUE, pair.getPrivate().getEncoded());
        return new KeyPair(
                keys.generatePublic(new X509EncodedKeySpec(pair.getPublic().getEncoded())),
                keys.generatePrivate(privateKey));
    }

    private static PSSParameterSpec pss(String function) {
        String name = function.replace("SHA", "SHA-");
        int length = name.equals("SHA-1") ? 20 : Integer.parseInt(name.substring(4)) / 8;
        return new PSSParameterSpec(name, "MGF1", new MGF1ParameterSpec(name), length, 1);
    }

    private static KeyPair pair(String algorithm, byte[] curve) throws Exception {
        KeyAttributesMap publicKey = new KeyAttributesMap();
        if (algorithm.equals("ML-DSA")) {
            publicKey.put(KeyAttribute.MLDSA_ALGORITHM, MldsaAlgorithm.MlDsa65);
        } else if (curve != null) {
            publicKey.put(KeyAttribute.EC_PARAMS, curve);
        }
        KeyPairGenerator pairs = KeyPairGenerator.getInstance(algorithm, "CloudHSM");
        pairs.initialize(new KeyPairAttributesMap(publicKey, new KeyAttributesMap()));
        return pairs.generateKeyPair();
    }

    /** Signs, and verifies the signature with the HSM. */
    private static byte[] sign(KeyPair pair, String algorithm, PSSParameterSpec pss)
            throws Exception {
        Signature signature = Signature.getInstance(algorithm, "CloudHSM");
        if (pss != null) {
            signature.setParameter(pss);
        }
        signature.initSign(pair.getPrivate());
        // Sign in parts, and then reuse the object for a second signature.
        signature.update(MESSAGE, 0, 300);
        signature.update(MESSAGE, 300, 700);
        byte[] signed = signature.sign();
        signature.update(MESSAGE);
        signature.sign();
        signature.initVerify(pair.getPublic());
        signature.update(MESSAGE);
        require(signature.verify(signed), algorithm + " verified by the HSM");
        signature.update((byte) 1);
        require(!signature.verify(signed), algorithm + " of another message");
        return signed;
    }

    /** Signs with the HSM, and also verifies the signature with the JDK's provider. */
    private static void check(KeyPair pair, String algorithm, PSSParameterSpec pss)
            throws Exception {
        byte[] signed = sign(pair, algorithm, pss);
        Signature software = Signature.getInstance(pss == null ? algorithm : "RSASSA-PSS");
        X509EncodedKeySpec encoded = new X509EncodedKeySpec(pair.getPublic().getEncoded());
        if (pss != null) {
            software.setParameter(pss);
        }
        KeyFactory keys = KeyFactory.getInstance(pair.getPublic().getAlgorithm());
        software.initVerify(keys.generatePublic(encoded));
        software.update(MESSAGE);
        require(software.verify(signed), algorithm + " verified by Java");
    }
}
