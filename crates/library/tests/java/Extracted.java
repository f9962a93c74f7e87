import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.EcParams;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyPairAttributesMap;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Security;
import java.security.Signature;
import java.security.interfaces.ECPrivateKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.util.Arrays;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/** Tests exporting keys in plaintext. The configuration must allow clear key extraction. */
public class Extracted extends Checks {
    public static void main(String[] arguments) throws Exception {
        Security.addProvider(new CloudHsmProvider());
        SecretKey key = secret(KeyAttribute.EXTRACTABLE, true);
        require(key.getFormat().equals("RAW") && key.getEncoded().length == 32, "bytes");
        Cipher inside = Cipher.getInstance("AES/ECB/PKCS5Padding", "CloudHSM");
        inside.init(Cipher.ENCRYPT_MODE, key);
        Cipher outside = Cipher.getInstance("AES/ECB/PKCS5Padding", "SunJCE");
        outside.init(Cipher.DECRYPT_MODE, new SecretKeySpec(key.getEncoded(), "AES"));
        byte[] text = "a message".getBytes();
        require(Arrays.equals(outside.doFinal(inside.doFinal(text)), text), "the same key");
        for (SecretKey hidden : new SecretKey[] {secret(KeyAttribute.EXTRACTABLE, false),
                     secret(KeyAttribute.WRAP_WITH_TRUSTED, true)}) {
            require(hidden.getFormat() == null && hidden.getEncoded() == null, "it stays");
        }

        // The JDK's providers can sign with the exported key components.
        KeyPair rsa = pair("RSA", KeyAttribute.MODULUS_BITS, 2048);
        RSAPrivateCrtKey numbers = (RSAPrivateCrtKey) rsa.getPrivate();
        require(numbers.getPrimeP().multiply(numbers.getPrimeQ()).equals(numbers.getModulus()),
                "the primes");
        sign("SHA256withRSA", "SunRsaSign", rsa);
        KeyPair ec = pair("EC", KeyAttribute.EC_PARAMS, EcParams.EC_CURVE_PRIME256);
        require(((ECPrivateKey) ec.getPrivate()).getS().signum() == 1, "the number");
        sign("SHA256withECDSA", "SunEC", ec);
        // Recent JDKs don't support this curve.
        KeyPair koblitz = pair("EC", KeyAttribute.EC_PARAMS, EcParams.EC_CURVE_SECP256);
        require(((ECPrivateKey) koblitz.getPrivate()).getS().signum() == 1, "its number");
        System.out.println("done");
    }

    private static SecretKey secret(KeyAttribute attribute, boolean value) throws Exception {
        KeyGenerator keys = KeyGenerator.getInstance("AES", "CloudHSM");
        keys.init(new KeyAttributesMapBuilder()
                          .put(KeyAttribute.SIZE, 256)
                          .put(attribute, value)
                          .build());
        return keys.generateKey();
    }

    private static KeyPair pair(String algorithm, KeyAttribute attribute, Object value)
            throws Exception {
        KeyAttributesMap publicKey = new KeyAttributesMapBuilder().put(attribute, value).build();
        KeyPairGenerator pairs = KeyPairGenerator.getInstance(algorithm, "CloudHSM");
        pairs.initialize(new KeyPairAttributesMap(publicKey, new KeyAttributesMap()));
        return pairs.generateKeyPair();
    }

    private static void sign(String algorithm, String provider, KeyPair pair) throws Exception {
        Signature signature = Signature.getInstance(algorithm, provider);
        signature.initSign(pair.getPrivate());
        byte[] signed = signature.sign();
        Signature inside = Signature.getInstance(algorithm, "CloudHSM");
        inside.initVerify(pair.getPublic());
        require(inside.verify(signed), algorithm);
    }
}
