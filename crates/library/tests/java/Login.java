import com.amazonaws.cloudhsm.jce.jni.AuthenticationStrategy;
import com.amazonaws.cloudhsm.jce.jni.UserType;
import com.amazonaws.cloudhsm.jce.jni.exception.AccountAlreadyLoggedInException;
import com.amazonaws.cloudhsm.jce.jni.exception.AccountLockedException;
import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationException;
import com.amazonaws.cloudhsm.jce.jni.exception.AuthenticationExceptionCause;
import com.amazonaws.cloudhsm.jce.jni.exception.FailedLoginException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmCluster;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProviderConfig;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmServer;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMap;
import com.amazonaws.cloudhsm.jce.provider.authentication.AuthenticationStrategyCallback;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.Security;
import java.util.Collections;
import javax.crypto.KeyGenerator;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.LoginException;

/** Tests explicit and implicit logins, and the exception for each kind of failure. */
public class Login extends Checks {
    public static void main(String[] arguments) throws Exception {
        logInTwoUsers();
        CloudHsmProvider provider = new CloudHsmProvider();
        Security.addProvider(provider);
        try {
            generate();
            throw new AssertionError("a key without a login");
        } catch (AuthenticationException expected) {
            require(expected.getCloudHsmExceptionCause()
                            == AuthenticationExceptionCause.UNAUTHENTICATED,
                    expected);
        }
        assertLoginFails(provider, "alice:wrong-password", FailedLoginException.class);
        assertLoginFails(provider, "nobody:example_pwd", FailedLoginException.class);
        assertLoginFails(provider, "no colon", FailedLoginException.class);

        provider.login(null, passwordHandler("example_user:example_pwd"));
        generate();
        assertLoginFails(
                provider, "example_user:example_pwd", AccountAlreadyLoggedInException.class);
        provider.logout();
        try {
            provider.logout();
            throw new AssertionError("a logout without a login");
        } catch (LoginException expected) {
            // Expected.
        }
        provider.login(null, callbacks -> {
            if (!(callbacks[0] instanceof AuthenticationStrategyCallback)) {
                throw new UnsupportedCallbackException(callbacks[0]);
            }
            char[] password = "example_pwd".toCharArray();
            ((AuthenticationStrategyCallback) callbacks[0])
                    .setAuthenticationStrategy(
                            AuthenticationStrategy.createUsernamePasswordStrategy(
                                    UserType.CRYPTO_USER, "example_user", password));
        });
        generate();
        provider.logout();
        for (int attempt = 0; attempt < 5; attempt++) {
            assertLoginFails(provider, "bob:wrong-password", LoginException.class);
        }
        assertLoginFails(provider, "bob:example_pwd", AccountLockedException.class);

        // With these properties, the constructor logs in.
        System.setProperty("HSM_USER", "alice");
        System.setProperty("HSM_PASSWORD", "wrong-password");
        try {
            new CloudHsmProvider();
            throw new AssertionError("a wrong password");
        } catch (FailedLoginException expected) {
            // The implicit login must reject the wrong password.
        }
        System.setProperty("HSM_PASSWORD", "example_pwd");
        provider = new CloudHsmProvider();
        generate();
        assertLoginFails(provider, "alice:example_pwd", AccountAlreadyLoggedInException.class);
        new CloudHsmProvider();
        System.out.println("done");
    }

    /** Tests that providers with the same configuration have separate logins and keys. */
    private static void logInTwoUsers() throws Exception {
        CloudHsmServer server = CloudHsmServer.builder().withHostIP("10.0.0.1").build();
        CloudHsmCluster cluster = CloudHsmCluster.builder()
                                          .withClusterUniqueIdentifier("shared")
                                          .withServer(server)
                                          .build();
        CloudHsmProviderConfig same = CloudHsmProviderConfig.builder().withCluster(cluster).build();
        String[] users = {"alice", "bob"};
        CloudHsmProvider[] providers = {new CloudHsmProvider(same), new CloudHsmProvider(same)};
        KeyAttributesMap attributes = new KeyAttributesMap();
        attributes.put(KeyAttribute.SIZE, 256);
        attributes.put(KeyAttribute.TOKEN, true);
        for (int at = 0; at < users.length; at++) {
            providers[at].login(null, passwordHandler(users[at] + ":example_pwd"));
            KeyGenerator keys = KeyGenerator.getInstance("AES", providers[at]);
            attributes.put(KeyAttribute.LABEL, "key of " + users[at]);
            keys.init(attributes);
            keys.generateKey();
        }
        for (int at = 0; at < users.length; at++) {
            KeyStore store = KeyStore.getInstance("CloudHSM", providers[at]);
            store.load(null, null);
            require(Collections.list(store.aliases())
                            .equals(Collections.singletonList("key of " + users[at])),
                    users[at]);
            providers[at].logout();
        }
    }

    private static void generate() throws Exception {
        KeyPairGenerator.getInstance("EC", "CloudHSM").generateKeyPair();
    }

    /** Returns a handler that supports only {@code PasswordCallback}. */
    private static CallbackHandler passwordHandler(String pin) {
        return (Callback[] callbacks) -> {
            for (Callback callback : callbacks) {
                if (!(callback instanceof PasswordCallback)) {
                    throw new UnsupportedCallbackException(callback);
                }
                ((PasswordCallback) callback).setPassword(pin.toCharArray());
            }
        };
    }

    private static void assertLoginFails(
            CloudHsmProvider provider, String pin, Class<?> exception) {
        try {
            provider.login(null, passwordHandler(pin));
        } catch (LoginException refused) {
            if (!exception.isInstance(refused)) {
                throw new AssertionError(pin + ": " + refused);
            }
            return;
        }
        throw new AssertionError(pin);
    }
}
