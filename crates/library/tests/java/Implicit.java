import com.cavium.cfm2.CFM2Exception;
import com.cavium.cfm2.LoginManager;
import com.cavium.cfm2.Util;
import com.cavium.provider.CaviumProvider;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Security;
import java.security.Signature;
import java.util.Collections;
import javax.crypto.KeyGenerator;

/**
 * Tests Client SDK 3's implicit behavior: it logs in on the first request, and imports keys from
 * other providers until the HSM is full.
 */
public class Implicit extends Checks {
    public static void main(String[] arguments) throws Exception {
        Security.addProvider(new CaviumProvider());
        assertLoginFails("could not find credentials", 0);
        System.setProperty("HSM_USER", "alice");
        System.setProperty("HSM_PASSWORD", "wrong-password");
        assertLoginFails("HSM_PARTITION", 0);
        System.setProperty("HSM_PARTITION", "PARTITION_1");
        assertLoginFails("RET_USER_LOGIN_FAILURE", 0xa3);
        System.setProperty("HSM_PASSWORD", "example_pwd");
        KeyGenerator.getInstance("AES", "Cavium").generateKey();
        LoginManager manager = LoginManager.getInstance();
        manager.login();
        manager.login("PARTITION_1", "alice", "example_pwd");
        try {
            manager.login("PARTITION_1", "bob", "example_pwd");
            throw new AssertionError("another user");
        } catch (CFM2Exception expected) {
            require(expected.getStatus() == 0x9f, expected);
        }

        KeyPairGenerator pairs = KeyPairGenerator.getInstance("EC", "SunEC");
        int count = Collections.list(Util.findAllKeys(null)).size();
        try {
            while (true) {
                KeyPair pair = pairs.generateKeyPair();
                Signature.getInstance("SHA256withECDSA", "Cavium").initVerify(pair.getPublic());
                count++;
            }
        } catch (Exception full) {
            require(full.getMessage().contains("MaxKeys is reached"), full);
        }
        require(count == Integer.parseInt(arguments[0]), count);
        manager.logout();
        require(!Util.findAllKeys(null).hasMoreElements(), "a logout ends the session keys");
        System.out.println("done");
    }

    private static void assertLoginFails(String reason, int status) throws Exception {
        try {
            KeyGenerator.getInstance("AES", "Cavium").generateKey();
        } catch (RuntimeException refused) {
            require(refused.getMessage().contains(reason), refused);
            require(CFM2Exception.isAuthenticationFailure(refused), refused);
            require(((CFM2Exception) refused.getCause()).getStatus() == status, refused);
            return;
        }
        throw new AssertionError(reason);
    }
}
