import com.amazonaws.cloudhsm.jce.jni.exception.ProviderException;
import com.amazonaws.cloudhsm.jce.provider.CloudHsmProvider;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttribute;
import com.amazonaws.cloudhsm.jce.provider.attributes.KeyAttributesMapBuilder;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.security.Key;
import java.security.KeyStore;
import java.security.Security;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import javax.crypto.Cipher;
import javax.crypto.CipherInputStream;
import javax.crypto.CipherOutputStream;
import javax.crypto.KeyGenerator;
import javax.crypto.SecretKey;
import javax.crypto.spec.IvParameterSpec;

/** Encrypts or decrypts files in parallel, each with a data key wrapped by a master key. */
public class Application {
    private static final int THREADS = 8;
    private static final AtomicInteger LOST = new AtomicInteger();

    public static void main(String[] arguments) throws Exception {
        Security.addProvider(new CloudHsmProvider());
        boolean encrypts = arguments[0].equals("encrypt");
        if (encrypts) {
            generate("master", true);
        }
        KeyStore store = KeyStore.getInstance("CloudHSM");
        store.load(null, null);
        Key master = store.getKey("master", null);
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        List<Future<?>> files = new ArrayList<>();
        for (int number = 0; number < THREADS; number++) {
            int file = number;
            files.add(threads.submit(() -> {
                retry(() -> {
                    if (encrypts) {
                        encrypt(master, file);
                    } else {
                        decrypt(master, file);
                    }
                });
                return null;
            }));
        }
        for (Future<?> file : files) {
            file.get();
        }
        threads.shutdown();
        System.out.println("lost connections: " + LOST);
    }

    private interface Step {
        void run() throws Exception;
    }

    /** Runs a step, and restarts it whenever the connection to the HSM is lost. */
    private static void retry(Step step) throws Exception {
        while (true) {
            try {
                step.run();
                return;
            } catch (ProviderException lost) {
                LOST.incrementAndGet();
            }
        }
    }

    private static SecretKey generate(String label, boolean isKept) throws Exception {
        KeyGenerator keys = KeyGenerator.getInstance("AES", "CloudHSM");
        keys.init(new KeyAttributesMapBuilder()
                          .put(KeyAttribute.LABEL, label)
                          .put(KeyAttribute.SIZE, 256)
                          .put(KeyAttribute.TOKEN, isKept)
                          .build());
        return keys.generateKey();
    }

    private static Path path(String name, int file) {
        return Paths.get(name + file);
    }

    /** Returns the plaintext of the file with the given number. */
    private static byte[] text(int file) {
        byte[] text = new byte[20_001 * file];
        new Random(file).nextBytes(text);
        return text;
    }

    private static Cipher cipher(int mode, Key key, int file) throws Exception {
        Cipher cipher = Cipher.getInstance("AES/CBC/PKCS5Padding", "CloudHSM");
        byte[] vector = new byte[16];
        vector[0] = (byte) file;
        cipher.init(mode, key, new IvParameterSpec(vector));
        return cipher;
    }

    private static void encrypt(Key master, int file) throws Exception {
        SecretKey key = generate("data", false);
        Cipher wrapping = Cipher.getInstance("AESWrap/ECB/ZeroPadding", "CloudHSM");
        wrapping.init(Cipher.WRAP_MODE, master);
        Files.write(path("key", file), wrapping.wrap(key));
        Cipher cipher = cipher(Cipher.ENCRYPT_MODE, key, file);
        OutputStream encrypted = Files.newOutputStream(path("encrypted", file));
        try (OutputStream stream = new CipherOutputStream(encrypted, cipher)) {
            stream.write(text(file));
        }
    }

    private static void decrypt(Key master, int file) throws Exception {
        Cipher unwrapping = Cipher.getInstance("AESWrap/ECB/ZeroPadding", "CloudHSM");
        unwrapping.init(Cipher.UNWRAP_MODE, master);
        byte[] wrapped = Files.readAllBytes(path("key", file));
        Key key = unwrapping.unwrap(wrapped, "AES", Cipher.SECRET_KEY);
        Cipher cipher = cipher(Cipher.DECRYPT_MODE, key, file);
        InputStream encrypted = Files.newInputStream(path("encrypted", file));
        byte[] text = new byte[text(file).length + 1];
        int length = 0;
        try (InputStream stream = new CipherInputStream(encrypted, cipher)) {
            int read = 0;
            while (read >= 0) {
                length += read;
                read = stream.read(text, length, text.length - length);
            }
        }
        if (!Arrays.equals(Arrays.copyOf(text, length), text(file))) {
            throw new AssertionError("file " + file + " is another one");
        }
    }
}
