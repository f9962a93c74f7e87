package com.cavium.cfm2;

import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.lang.management.ManagementFactory;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Manages the process's single login. */
public final class LoginManager {
    private static final LoginManager INSTANCE = new LoginManager();
    private static final String FILE = "HsmCredentials.properties";

    private final AtomicInteger logins = new AtomicInteger();

    private LoginManager() {}

    /** Returns the singleton instance. */
    public static LoginManager getInstance() {
        return INSTANCE;
    }

    /** Loads the native library and opens the cluster now, rather than on the first request. */
    public void loadNative() {
        try {
            Connection.renew();
        } catch (CFM2Exception error) {
            throw new IllegalStateException(error.getMessage(), error);
        }
    }

    /**
     * Logs a user in. Also succeeds if the same user is already logged in.
     *
     * @throws CFM2Exception if the HSM rejects the request
     */
    public void login(String partition, String user, String password) throws CFM2Exception {
        if (partition == null || user == null || password == null) {
            throw new CFM2Exception(Refusal.Kind.UNAUTHENTICATED,
                    "a login needs a partition, such as PARTITION_1, a user and a password", 0);
        }
        byte[] secret = password.getBytes(StandardCharsets.UTF_8);
        try {
            Connection.send(Operation.LOG_IN, it -> it.add(true).add(user).add(secret));
        } finally {
            Arrays.fill(secret, (byte) 0);
        }
        logins.incrementAndGet();
    }

    /**
     * Logs in with the first complete set of credentials found in {@code HsmCredentials.properties}
     * on the class path, the system properties, or the environment.
     *
     * @throws CFM2Exception if there are no credentials or the HSM rejects them
     */
    public void login() throws CFM2Exception {
        List<UnaryOperator<String>> sources =
                Arrays.asList(file()::getProperty, System::getProperty, System::getenv);
        for (UnaryOperator<String> source : sources) {
            String partition = source.apply("HSM_PARTITION");
            String user = source.apply("HSM_USER");
            String password = source.apply("HSM_PASSWORD");
            if (Stream.of(partition, user, password).noneMatch(it -> it == null || it.isEmpty())) {
                login(partition, user, password);
                return;
            }
        }
        throw new CFM2Exception(Refusal.Kind.UNAUTHENTICATED,
                "could not find credentials to login to the HSM: set HSM_PARTITION=PARTITION_1, "
                        + "HSM_USER and HSM_PASSWORD",
                0);
    }

    private static Properties file() throws CFM2Exception {
        Properties found = new Properties();
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        try (InputStream file = loader == null ? ClassLoader.getSystemResourceAsStream(FILE)
                                               : loader.getResourceAsStream(FILE)) {
            if (file != null) {
                found.load(decode(file));
            }
        } catch (IOException | IllegalArgumentException error) {
            throw new CFM2Exception(
                    Refusal.Kind.UNAUTHENTICATED, FILE + " can't be read: " + error, 0);
        }
        return found;
    }

    /** Decodes a file according to its byte order mark, or as Latin-1 if it has none. */
    private static Reader decode(InputStream file) throws IOException {
        InputStream bytes = new BufferedInputStream(file);
        for (Charset charset : Arrays.asList(StandardCharsets.UTF_8, StandardCharsets.UTF_16LE,
                     StandardCharsets.UTF_16BE)) {
            byte[] mark = "\ufeff".getBytes(charset);
            byte[] start = new byte[mark.length];
            bytes.mark(mark.length);
            if (bytes.read(start) == mark.length && Arrays.equals(start, mark)) {
                return new InputStreamReader(bytes, charset);
            }
            bytes.reset();
        }
        return new InputStreamReader(bytes, StandardCharsets.ISO_8859_1);
    }

    /**
     * Logs the user out, which deletes the session keys.
     *
     * @throws CFM2Exception if no user is logged in
     */
    public void logout() throws CFM2Exception {
        Connection.send(Operation.LOG_OUT, it -> it);
    }

    /** Returns the process ID, which serves as the application ID. */
    public int getAppid() {
        return Integer.parseInt(
                ManagementFactory.getRuntimeMXBean().getName().replaceAll("@.*", ""));
    }

    /** Returns the number of successful logins so far, which serves as the session ID. */
    public int getSessionid() {
        return logins.get();
    }
}
