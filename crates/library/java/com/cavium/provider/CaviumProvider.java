package com.cavium.provider;

import com.amazonaws.cloudhsm.jce.jni.Dialect;
import com.amazonaws.cloudhsm.jce.provider.Services;
import com.cavium.cfm2.LoginManager;
import java.io.IOException;
import java.security.Provider;

/** The {@code Cavium} provider of AWS's Client SDK 3, which Azure also ships. */
public class CaviumProvider extends Provider {
    private static final long serialVersionUID = 1;

    /**
     * Constructs a provider. All instances share one login.
     *
     * @throws IOException if the library or the cluster can't be opened
     */
    public CaviumProvider() throws IOException {
        super("Cavium", 3.4, "CloudHSM on a cluster that kmu emulates, for tests");
        try {
            LoginManager.getInstance().loadNative();
        } catch (IllegalStateException error) {
            throw new IOException(error.getMessage(), error);
        }
        Services.ofClient3(this, Dialect.cluster()).forEach(this::putService);
    }
}
