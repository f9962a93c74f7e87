import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.security.KeyStore;
import java.security.Provider;
import java.security.Security;

/**
 * Loads kmu's library repeatedly in one JVM, through separate class loaders or through SunPKCS11.
 * Each argument is a step. The outcome of each step is printed for the Rust test to check.
 */
public class Loaders {
    public static void main(String[] arguments) throws Exception {
        for (String step : arguments) {
            try {
                run(step);
                System.out.println(step + ": done");
            } catch (Exception refused) {
                Throwable cause = refused;
                while (cause.getCause() != null) {
                    cause = cause.getCause();
                }
                System.out.println(step + ": " + cause.getMessage());
            }
        }
    }

    private static void run(String step) throws Exception {
        switch (step) {
            case "java":
                provider();
                break;
            case "loaders":
                for (int count = 0; count < 20; count++) {
                    provider();
                    System.gc();
                }
                break;
            default:
                pkcs11(step);
        }
    }

    /** Creates a provider in a new class loader and generates a key pair with it. */
    private static void provider() throws Exception {
        URL jar = new File(System.getProperty("jar")).toURI().toURL();
        try (URLClassLoader loader = new URLClassLoader(new URL[] {jar}, null)) {
            Class<?> type =
                    loader.loadClass("com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider");
            Provider provider = (Provider) type.getConstructor().newInstance();
            java.security.KeyPairGenerator.getInstance("EC", provider).generateKeyPair();
        }
    }

    /** Opens the key store of a PKCS#11 library. */
    private static void pkcs11(String library) throws Exception {
        String name = "a" + Security.getProviders().length;
        String text = "name = " + name + "\nslotListIndex = 0\nlibrary = " + library + "\n";
        Files.write(Paths.get(name), text.getBytes());
        Provider provider = Security.getProvider("SunPKCS11").configure(name);
        Security.addProvider(provider);
        KeyStore.getInstance("PKCS11", provider).load(null, "alice:example_pwd".toCharArray());
    }
}
