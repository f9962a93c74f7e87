package com.amazonaws.cloudhsm.jce.provider;

import com.amazonaws.cloudhsm.jce.jni.Answer;
import com.amazonaws.cloudhsm.jce.jni.AuthenticationStrategy;
import com.amazonaws.cloudhsm.jce.jni.Library;
import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;
import com.amazonaws.cloudhsm.jce.jni.exception.AccountAlreadyLoggedInException;
import com.amazonaws.cloudhsm.jce.jni.exception.AccountLockedException;
import com.amazonaws.cloudhsm.jce.jni.exception.FailedLoginException;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import com.amazonaws.cloudhsm.jce.provider.authentication.AuthenticationStrategyCallback;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.security.AuthProvider;
import java.util.Arrays;
import javax.security.auth.Subject;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.PasswordCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.LoginException;

/**
 * The Client SDK 5 provider for one cluster. It logs in implicitly if {@code HSM_USER} and {@code
 * HSM_PASSWORD} are set as system properties or environment variables.
 */
public class CloudHsmProvider extends AuthProvider {
    /** The name of a provider that has no programmatic configuration. */
    public static final String PROVIDER_NAME = "CloudHSM";

    /** The key store type. */
    public static final String CLOUDHSM_KEYSTORE_TYPE = "CloudHSM";

    private static final long serialVersionUID = 1;

    /** Version 5.18.1, encoded as AWS's provider encodes it. */
    private static final double VERSION = 5_018_001;

    private static final String WRONG_PASSWORD = "Incorrect credentials are passed for this "
            + "operation: Incorrect authentication credentials.";

    private final transient int cluster;
    /**
     * Keeps the cluster open until this provider and its keys are garbage collected. Null for
     * providers from the default constructor, which share a cluster that stays open.
     */
    private final transient Lease lease;

    private transient boolean isLoggedInImplicitly;
    private transient CallbackHandler handler;

    /**
     * Constructs a provider for the cluster in {@code cloudhsm-jce.cfg}.
     *
     * @throws ProviderInitializationException if the library or the cluster can't be opened
     * @throws LoginException if the implicit login fails
     */
    public CloudHsmProvider() throws IOException, ProviderInitializationException, LoginException {
        this("", PROVIDER_NAME);
    }

    /**
     * Constructs a provider with a programmatic configuration.
     *
     * @throws ProviderInitializationException if the library or the cluster can't be opened
     * @throws LoginException if the implicit login fails
     */
    public CloudHsmProvider(CloudHsmProviderConfig configuration)
            throws IOException, ProviderInitializationException, LoginException {
        this(configuration.toJson(), configuration.getProviderName());
    }

    private CloudHsmProvider(String configuration, String name)
            throws ProviderInitializationException, LoginException {
        super(name, VERSION, "CloudHSM on a cluster that kmu emulates, for tests");
        Library.load();
        Lease.closeUnused();
        Answer opened;
        try {
            opened = new Request(Operation.OPEN, 0).add(configuration).send();
        } catch (Refusal refusal) {
            throw new ProviderInitializationException(refusal.getMessage());
        } catch (UnsatisfiedLinkError missing) {
            throw new ProviderInitializationException(
                    "kmu's library was built without the `java` feature");
        }
        cluster = opened.readInt();
        lease = configuration.isEmpty() ? null : new Lease(cluster);
        Services.of(this, cluster, opened.readBoolean()).forEach(this::putService);
        String user = setting("HSM_USER");
        String password = setting("HSM_PASSWORD");
        if (user != null && password != null) {
            logIn(user, password.toCharArray(), true);
        }
    }

    /** Returns a system property, falling back to the environment variable of the same name. */
    private static String setting(String name) {
        String property = System.getProperty(name);
        return property == null ? System.getenv(name) : property;
    }

    /**
     * Logs a user in and clears {@code password}. For an implicit login (from {@code HSM_USER} and
     * {@code HSM_PASSWORD}), it isn't an error if that user is already logged in through another
     * provider.
     */
    private void logIn(String user, char[] password, boolean isImplicit) throws LoginException {
        // Allocate the maximum size, because growing the buffer would leave a copy of the password.
        ByteBuffer encoded = ByteBuffer.allocate(3 * password.length);
        StandardCharsets.UTF_8.newEncoder()
                .onMalformedInput(CodingErrorAction.REPLACE)
                .encode(CharBuffer.wrap(password), encoded, true);
        try {
            Request request = new Request(Operation.LOG_IN, cluster).add(isImplicit).add(user);
            request.add(encoded.array(), 0, encoded.position()).send();
        } catch (Refusal refusal) {
            switch (refusal.getKind()) {
                case WRONG_PASSWORD:
                    LoginException failed = new FailedLoginException(WRONG_PASSWORD);
                    failed.initCause(refusal);
                    throw failed;
                case LOCKED:
                    throw new AccountLockedException(refusal.getMessage());
                case LOGGED_IN:
                    throw new AccountAlreadyLoggedInException(refusal.getMessage());
                default:
                    throw new LoginException(refusal.getMessage());
            }
        } finally {
            Arrays.fill(encoded.array(), (byte) 0);
            Arrays.fill(password, ' ');
        }
        isLoggedInImplicitly = isImplicit;
    }

    /**
     * Logs in with credentials from the callback handler, which supplies either
     * {@code user:password} or an {@link AuthenticationStrategy}.
     *
     * @throws LoginException if the credentials are missing or rejected, or if a user is already
     *     logged in
     */
    @Override
    public void login(Subject subject, CallbackHandler given) throws LoginException {
        CallbackHandler chosenHandler = given == null ? handler : given;
        if (chosenHandler == null) {
            throw new LoginException("login needs a CallbackHandler");
        }
        PasswordCallback pin = new PasswordCallback("user:password", false);
        // Try PasswordCallback first. If the handler doesn't support it or sets no password, fall
        // back to AuthenticationStrategyCallback below.
        char[] text = invoke(chosenHandler, pin) ? pin.getPassword() : null;
        pin.clearPassword();
        if (text != null) {
            int colon = 0;
            while (colon < text.length && text[colon] != ':') {
                colon++;
            }
            if (colon == text.length) {
                Arrays.fill(text, ' ');
                throw new FailedLoginException("the password must have the form user:password");
            }
            char[] password = Arrays.copyOfRange(text, colon + 1, text.length);
            String user = new String(text, 0, colon);
            Arrays.fill(text, ' ');
            logIn(user, password, false);
            return;
        }
        AuthenticationStrategyCallback strategy = new AuthenticationStrategyCallback();
        AuthenticationStrategy chosen =
                invoke(chosenHandler, strategy) ? strategy.getAuthenticationStrategy() : null;
        if (chosen == null) {
            throw new LoginException("the CallbackHandler set neither a password nor a strategy");
        }
        logIn(chosen.getUsername(), chosen.getPassword(), false);
    }

    /** Passes a callback to the handler and returns whether the handler supports it. */
    private static boolean invoke(CallbackHandler handler, Callback callback)
            throws LoginException {
        try {
            handler.handle(new Callback[] {callback});
            return true;
        } catch (UnsupportedCallbackException unknown) {
            return false;
        } catch (IOException error) {
            LoginException failed = new LoginException("the CallbackHandler failed: " + error);
            failed.initCause(error);
            throw failed;
        }
    }

    /**
     * Logs the user out, which deletes the session keys.
     *
     * @throws LoginException if no user is logged in, or if the provider logged in implicitly
     */
    @Override
    public void logout() throws LoginException {
        if (isLoggedInImplicitly) {
            throw new LoginException(
                    "can't log out: the provider logged in implicitly because HSM_USER is set");
        }
        try {
            new Request(Operation.LOG_OUT, cluster).send();
        } catch (Refusal refusal) {
            throw new LoginException(refusal.getMessage());
        }
    }

    @Override
    public void setCallbackHandler(CallbackHandler handler) {
        this.handler = handler;
    }
}
