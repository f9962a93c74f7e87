import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.nio.file.StandardOpenOption;
import java.security.Provider;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.crypto.Cipher;
import javax.crypto.KeyGenerator;

/**
 * Tests that SecureRandom needs a reachable cluster, and that every thread reports a lost session
 * as a lost connection.
 */
public class Outages extends Checks {
    private static final int LOSSES = 40;

    public static void main(String[] arguments) throws Exception {
        Provider provider = new CloudHsmProvider();
        KeyGenerator keys = KeyGenerator.getInstance("AES", provider);
        SecureRandom random = SecureRandom.getInstance("AES-CTR-DRBG", provider);
        addFault("unreachable");
        assertThrows(ProviderException.class, random::nextInt);
        addFault("reachable\nany: down");
        random.nextInt();
        assertThrows(ProviderException.class, keys::generateKey);
        addFault("SecureRandom: down");
        Cipher cipher = Cipher.getInstance("AES/CBC/NoPadding", provider);
        cipher.init(Cipher.ENCRYPT_MODE, keys.generateKey());
        assertThrows(ProviderException.class, random::nextInt);

        addFault("KeyGenerator: pass times 3\nKeyGenerator: session lost\n".repeat(LOSSES));
        ExecutorService threads = Executors.newFixedThreadPool(8);
        Callable<Integer> work = () -> countLosses(provider);
        int losses = 0;
        try {
            for (Future<Integer> result : threads.invokeAll(Collections.nCopies(8, work))) {
                losses += result.get();
            }
        } finally {
            threads.shutdown();
        }
        require(losses >= LOSSES, losses);
        System.out.println("done");
    }

    private static int countLosses(Provider provider) throws Exception {
        KeyGenerator keys = KeyGenerator.getInstance("AES", provider);
        int losses = 0;
        for (int created = 0; created < LOSSES;) {
            try {
                keys.generateKey();
                created++;
            } catch (ProviderException lost) {
                require(lost.getMessage().contains("connection was lost"), lost);
                losses++;
            }
        }
        return losses;
    }

    private static void addFault(String lines) throws Exception {
        Files.writeString(Paths.get("faults"), lines + "\n", StandardOpenOption.APPEND);
    }
}
