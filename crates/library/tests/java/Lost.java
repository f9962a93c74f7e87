import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.cavium.cfm2.CFM2Exception;
import com.cavium.cfm2.LoginManager;
import com.cavium.provider.CaviumProvider;
import java.security.InvalidKeyException;
import java.security.Key;
import java.security.Provider;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.PasswordCallback;

/**
 * Tests recovery from a lost session, which an injected fault causes in the second call to
 * {@code generateKey}. Afterward, the session keys must be gone and a new login must succeed.
 */
public class Lost extends Checks {
    public static void main(String[] arguments) throws Exception {
        Provider provider =
                arguments[0].equals("old") ? new CaviumProvider() : new CloudHsmProvider();
        CallbackHandler handler =
                it -> ((PasswordCallback) it[0]).setPassword("alice:example_pwd".toCharArray());
        Action login = () -> {};
        if (arguments[0].equals("old")) {
            login = () -> LoginManager.getInstance().login("PARTITION_1", "alice", "example_pwd");
        } else if (arguments[0].equals("explicit")) {
            login = () -> ((CloudHsmProvider) provider).login(null, handler);
        }
        login.run();
        KeyGenerator keys = KeyGenerator.getInstance("AES", provider);
        keys.init(256);
        Key before = keys.generateKey();
        encrypt(provider, before);

        ProviderException lost = assertThrows(ProviderException.class, keys::generateKey);
        if (arguments[0].equals("old")) {
            require(CFM2Exception.isClientDisconnectError(lost), lost);
        } else {
            require(lost.getMessage().contains("connection was lost"), lost);
        }
        if (!arguments[0].equals("implicit")) {
            assertThrows(AuthenticationException.class, keys::generateKey);
        }
        login.run();
        encrypt(provider, keys.generateKey());
        assertThrows(InvalidKeyException.class, () -> encrypt(provider, before));
        System.out.println("done");
    }

    private static void encrypt(Provider provider, Key key) throws Exception {
        Cipher cipher = Cipher.getInstance("AES/ECB/NoPadding", provider);
        cipher.init(Cipher.ENCRYPT_MODE, key);
        require(cipher.doFinal(new byte[16]).length == 16, key);
    }
}
