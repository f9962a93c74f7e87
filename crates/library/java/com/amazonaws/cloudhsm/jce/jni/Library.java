package com.amazonaws.cloudhsm.jce.jni;

import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.List;

/** Loads kmu's native library, which is the same file as the PKCS#11 library. */
public final class Library {
    private static final String NAME = "libcloudhsm_pkcs11.so";

    /** The library's file name in Client SDK 3. */
    private static final String NATIVE_NAME = "libcaviumjca.so";

    private static boolean isLoaded;

    private Library() {}

    /**
     * Loads the library, unless this class loader has already loaded it.
     *
     * @throws ProviderInitializationException if the library can't be found or loaded
     */
    public static synchronized void load() throws ProviderInitializationException {
        if (isLoaded) {
            return;
        }
        Path library = find();
        try {
            if (System.getProperty("os.name").startsWith("Linux")) {
                loadThroughStub(library);
            } else {
                System.load(library.toString());
            }
        } catch (IOException | UnsatisfiedLinkError error) {
            throw new ProviderInitializationException(library + " can't be loaded: " + error);
        }
        isLoaded = true;
    }

    /**
     * Returns the path of the native library. If {@code KMU_LIBRARY} is set, only that path is
     * tried. Otherwise, this looks near the jar first, then in {@code java.library.path}, and
     * finally in {@code /opt/cloudhsm/lib}.
     */
    private static Path find() throws ProviderInitializationException {
        List<Path> candidates = new ArrayList<>();
        String named = System.getenv("KMU_LIBRARY");
        if (named != null && !named.isEmpty()) {
            candidates.add(Paths.get(named));
        } else {
            CodeSource source = Library.class.getProtectionDomain().getCodeSource();
            try {
                Path jar = source == null ? null : Paths.get(source.getLocation().toURI());
                if (jar != null && jar.getParent() != null) {
                    candidates.add(jar.resolveSibling("../lib/" + NAME).normalize());
                    candidates.add(jar.resolveSibling(NATIVE_NAME));
                }
            } catch (URISyntaxException | RuntimeException notFile) {
                // The classes weren't loaded from a file, so there is no directory to search.
            }
            // On Linux, java.library.path includes LD_LIBRARY_PATH by default.
            for (String folder : System.getProperty("java.library.path", "").split(":")) {
                if (Files.exists(Paths.get(folder, NATIVE_NAME))) {
                    candidates.add(Paths.get(folder, NATIVE_NAME));
                }
            }
            candidates.add(Paths.get("/opt/cloudhsm/lib", NAME));
        }
        for (Path candidate : candidates) {
            if (Files.isRegularFile(candidate)) {
                return candidate.toAbsolutePath();
            }
        }
        throw new ProviderInitializationException("kmu's library wasn't found in " + candidates
                + ": run `kmu install`, or set"
                + " KMU_LIBRARY=$(kmu library)");
    }

    /**
     * Loads an empty stub that links to kmu's library. Only one class loader can load a given file,
     * and a second copy of the library would put two instances of SQLite in one process.
     */
    private static void loadThroughStub(Path library) throws IOException {
        File link;
        try {
            link = File.createTempFile("cloudhsm-jce-", ".so");
        } catch (IOException error) {
            String directory = System.getProperty("java.io.tmpdir");
            throw new IOException(
                    "the temporary directory " + directory + " isn't writable (java.io.tmpdir)",
                    error);
        }
        try {
            Files.write(link.toPath(), ElfStub.withDependency(library.toString()));
            System.load(link.getPath());
        } finally {
            Files.delete(link.toPath());
        }
    }
}
