package com.amazonaws.cloudhsm.jce.provider;

import java.util.LinkedHashMap;
import java.util.Map;

/** An HSM in a programmatic configuration. */
public final class CloudHsmServer {
    /** The server as in a configuration file. */
    final Map<String, Object> settings;

    private CloudHsmServer(Map<String, Object> settings) {
        this.settings = new LinkedHashMap<>(settings);
    }

    /** Begins to describe a server. */
    public static CloudHsmServerBuilder builder() {
        return new CloudHsmServerBuilder();
    }

    /** Describes a server. */
    public static final class CloudHsmServerBuilder {
        private final Map<String, Object> settings = new LinkedHashMap<>();

        private CloudHsmServerBuilder() {
            settings.put("port", 2223);
            settings.put("enable", true);
        }

        /** Sets the address. */
        public CloudHsmServerBuilder withHostIP(String address) {
            settings.put("hostname", address);
            return this;
        }

        /** Sets the port. */
        public CloudHsmServerBuilder withPort(int port) {
            settings.put("port", port);
            return this;
        }

        /** The server. */
        public CloudHsmServer build() {
            return new CloudHsmServer(settings);
        }
    }
}
