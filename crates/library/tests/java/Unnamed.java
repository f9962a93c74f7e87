import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Security;
import java.security.Signature;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.crypto.Mac;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/** Tests that the JCA selects the right provider for each key, with CloudHSM first or last. */
public class Unnamed {
    public static void main(String[] arguments) throws Exception {
        CloudHsmProvider hsm = new CloudHsmProvider();
        for (int place : new int[] {Security.getProviders().length + 1, 1}) {
            Security.insertProviderAt(hsm, place);
            for (String provider : new String[] {"CloudHSM", null}) {
                KeyPair rsa = pair("RSA", provider, 2048);
                sign("SHA256withRSA", rsa);
                encrypt("RSA/ECB/PKCS1Padding", rsa);
                sign("SHA256withECDSA", pair("EC", provider, 256));
            }
            KeyGenerator keys = KeyGenerator.getInstance("HmacSHA256", "CloudHSM");
            authenticate(keys.generateKey());
            authenticate(new SecretKeySpec(new byte[32], "HmacSHA256"));
            Security.removeProvider("CloudHSM");
        }
        System.out.println("done");
    }

    private static KeyPair pair(String algorithm, String provider, int size) throws Exception {
        KeyPairGenerator pairs = provider == null
                ? KeyPairGenerator.getInstance(algorithm, "Sun" + (size == 256 ? "EC" : "RsaSign"))
                : KeyPairGenerator.getInstance(algorithm, provider);
        pairs.initialize(size);
        return pairs.generateKeyPair();
    }

    private static void sign(String algorithm, KeyPair pair) throws Exception {
        Signature signature = Signature.getInstance(algorithm);
        signature.initSign(pair.getPrivate());
        signature.update((byte) 7);
        byte[] signed = signature.sign();
        Signature other = Signature.getInstance(algorithm);
        other.initVerify(pair.getPublic());
        other.update((byte) 7);
        if (!other.verify(signed)) {
            throw new AssertionError(algorithm + " with " + signature.getProvider());
        }
    }

    private static void encrypt(String algorithm, KeyPair pair) throws Exception {
        Cipher cipher = Cipher.getInstance(algorithm);
        cipher.init(Cipher.ENCRYPT_MODE, pair.getPublic());
        byte[] encrypted = cipher.doFinal(new byte[] {7});
        Cipher other = Cipher.getInstance(algorithm);
        other.init(Cipher.DECRYPT_MODE, pair.getPrivate());
        if (other.doFinal(encrypted)[0] != 7) {
            throw new AssertionError(algorithm);
        }
    }

    private static void authenticate(SecretKey key) throws Exception {
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(key);
        if (mac.doFinal(new byte[3]).length != 32) {
            throw new AssertionError("HMAC");
        }
    }
}
