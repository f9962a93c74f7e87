import com.amazonaws.cloudhsm.jce.jni.exception.InternalException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.cavium.provider.CaviumProvider;
import java.security.Provider;
import java.util.Arrays;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.SecretKeySpec;

/** Tests that a key of more than 800 bytes can be imported, but can't compute an HMAC. */
public class LongHmacKeys extends Checks {
    public static void main(String[] arguments) throws Exception {
        for (Provider provider : new Provider[] {new CloudHsmProvider(), new CaviumProvider()}) {
            for (String algorithm : new String[] {"HmacSHA1", "HmacSHA256", "HmacSHA512"}) {
                Mac software = Mac.getInstance(algorithm, "SunJCE");
                software.init(secret(800));
                byte[] code = start(provider, algorithm, 800).doFinal();
                require(Arrays.equals(code, software.doFinal()), algorithm);
                Mac tooLong = start(provider, algorithm, 801);
                assertThrows(InternalException.class, "at most 800 bytes", tooLong::doFinal);
            }
        }
        System.out.println("done");
    }

    private static Mac start(Provider provider, String algorithm, int length) throws Exception {
        SecretKeyFactory factory = SecretKeyFactory.getInstance("GenericSecret", provider);
        Mac mac = Mac.getInstance(algorithm, provider);
        mac.init(factory.generateSecret(secret(length)));
        return mac;
    }

    private static SecretKeySpec secret(int length) {
        return new SecretKeySpec(new byte[length], "GenericSecret");
    }
}
