import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.cavium.provider.CaviumProvider;
import java.security.InvalidAlgorithmParameterException;
import java.security.InvalidParameterException;
import java.security.KeyPairGenerator;
import java.security.Provider;
import java.security.spec.RSAKeyGenParameterSpec;
import javax.crypto.KeyGenerator;

/** Tests that generators reject an invalid key size when they are initialized. */
public class Sizes extends Checks {
    public static void main(String[] arguments) throws Exception {
        Provider current = new CloudHsmProvider();
        for (Provider provider : new Provider[] {current, new CaviumProvider()}) {
            for (String algorithm : new String[] {"AES", "DESede", "GenericSecret"}) {
                KeyGenerator keys = KeyGenerator.getInstance(algorithm, provider);
                keys.init(192);
                for (int size : new int[] {-8, 0, 100, 6408}) {
                    assertThrows(
                            InvalidParameterException.class, size + " bits", () -> keys.init(size));
                }
            }
            KeyPairGenerator pairs = KeyPairGenerator.getInstance("RSA", provider);
            pairs.initialize(2304);
            for (int size : new int[] {-1, 100, 2049, 8192}) {
                assertThrows(InvalidParameterException.class, () -> pairs.initialize(size));
                RSAKeyGenParameterSpec spec = new RSAKeyGenParameterSpec(size, null);
                assertThrows(
                        InvalidAlgorithmParameterException.class, () -> pairs.initialize(spec));
            }
        }
        for (String algorithm : new String[] {"RSA", "EC", "Ed25519", "ML-DSA"}) {
            KeyPairGenerator pairs = KeyPairGenerator.getInstance(algorithm, current);
            assertThrows(InvalidParameterException.class, () -> pairs.initialize(1024));
        }
        System.out.println("done");
    }
}
