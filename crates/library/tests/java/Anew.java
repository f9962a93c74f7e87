import com.amazonaws.cloudhsm.jce.jni.exception.FailedLoginException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.cavium.cfm2.CFM2Exception;
import com.cavium.cfm2.LoginManager;
import com.cavium.provider.CaviumProvider;
import java.security.AuthProvider;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.Provider;
import java.util.concurrent.Callable;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.security.auth.DestroyFailedException;
import javax.security.auth.Destroyable;
import javax.security.auth.callback.PasswordCallback;

/**
 * Tests that a new provider or a new login recovers after the user or the cluster is recreated, as
 * happens between test suites. The arguments are the SDK version and a shell script that recreates
 * either one.
 */
public class Anew extends Checks {
    public static void main(String[] arguments) throws Exception {
        boolean isOld = arguments[0].equals("3");
        Callable<Provider> create = () -> isOld ? new CaviumProvider() : new CloudHsmProvider();
        Provider first = create.call();
        Key old = key(first);
        for (String what : new String[] {"user", "cluster"}) {
            recreate(arguments[1], what);
            Key key = key(create.call());
            // The first provider must still work, because Security.addProvider doesn't replace it.
            Cipher cipher = Cipher.getInstance("AESWrap/ECB/NoPadding", first);
            cipher.init(Cipher.WRAP_MODE, key);
            cipher.wrap(key(first));
            // In a recreated cluster, the old key's handle belongs to another key.
            assertThrows(InvalidKeyException.class, () -> cipher.wrap(old));
            assertThrows(DestroyFailedException.class, ((Destroyable) old)::destroy);
            require(!old.equals(key), "another key");

            recreate(arguments[1], what);
            if (isOld) {
                LoginManager.getInstance().login();
            } else {
                ((AuthProvider) first)
                        .login(null,
                                asked
                                -> ((PasswordCallback) asked[0])
                                           .setPassword("carol:carols_pwd".toCharArray()));
            }
            key(first);
        }

        // A wrong password must be rejected even though the user is already logged in. The existing
        // login must stay valid, so the session key generated here must still exist afterward.
        Key kept = key(first);
        System.setProperty("HSM_PASSWORD", "wrong-password");
        if (isOld) {
            assertThrows(CFM2Exception.class, "LOGIN_FAILURE",
                    ()
                            -> LoginManager.getInstance().login(
                                    "PARTITION_1", "carol", "wrong-password"));
        } else {
            assertThrows(FailedLoginException.class, create::call);
        }
        ((Destroyable) kept).destroy();
        System.out.println("done");
    }

    private static Key key(Provider provider) throws Exception {
        return KeyGenerator.getInstance("AES", provider).generateKey();
    }

    private static void recreate(String command, String what) throws Exception {
        Process process = new ProcessBuilder("sh", "-ec", command, "sh", what)
                                  .redirectErrorStream(true)
                                  .start();
        String output = new String(process.getInputStream().readAllBytes());
        require(process.waitFor() == 0, output);
    }
}
