package com.amazonaws.cloudhsm.jce.provider;

import java.util.LinkedHashMap;
import java.util.Map;

/** The address and port of one HSM, for configuring a provider in code. */
public final class CloudHsmServer {
    /** The settings, structured as in the configuration file. */
    final Map<String, Object> settings;

    private CloudHsmServer(Map<String, Object> settings) {
        this.settings = new LinkedHashMap<>(settings);
    }

    /** Returns a new builder. */
    public static CloudHsmServerBuilder builder() {
        return new CloudHsmServerBuilder();
    }

    /** Builds a {@link CloudHsmServer}. */
    public static final class CloudHsmServerBuilder {
        private final Map<String, Object> settings = new LinkedHashMap<>();

        private CloudHsmServerBuilder() {
            settings.put("port", 2223);
            settings.put("enable", true);
        }

        /** Sets the HSM's IP address. */
        public CloudHsmServerBuilder withHostIP(String address) {
            settings.put("hostname", address);
            return this;
        }

        /** Sets the port. */
        public CloudHsmServerBuilder withPort(int port) {
            settings.put("port", port);
            return this;
        }

        /** Builds the server configuration. */
        public CloudHsmServer build() {
            return new CloudHsmServer(settings);
        }
    }
}
