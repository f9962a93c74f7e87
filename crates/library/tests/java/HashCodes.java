import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.PublicKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.X509EncodedKeySpec;

/** Tests that an HSM public key and the JDK's copy of it are equal and have the same hash code. */
public class HashCodes extends Checks {
    public static void main(String[] arguments) throws Exception {
        Provider provider = new CloudHsmProvider();
        KeyPairGenerator rsa = KeyPairGenerator.getInstance("RSA", provider);
        rsa.initialize(2048);
        KeyPairGenerator ec = KeyPairGenerator.getInstance("EC", provider);
        ec.initialize(new ECGenParameterSpec("secp256r1"));
        for (KeyPairGenerator pairs : new KeyPairGenerator[] {rsa, ec}) {
            PublicKey key = pairs.generateKeyPair().getPublic();
            KeyFactory factory = KeyFactory.getInstance(key.getAlgorithm());
            PublicKey copy = factory.generatePublic(new X509EncodedKeySpec(key.getEncoded()));
            require(key.equals(copy) && copy.equals(key), key);
            require(key.hashCode() == copy.hashCode(), key);
        }
        System.out.println("done");
    }
}
