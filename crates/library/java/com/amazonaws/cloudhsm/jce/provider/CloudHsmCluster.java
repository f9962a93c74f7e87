package com.amazonaws.cloudhsm.jce.provider;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A cluster in a programmatic configuration. */
public final class CloudHsmCluster {
    /** The settings, structured as in the configuration file. */
    final Map<String, Object> settings;

    /** The cluster ID, which is also the provider's name, or null. */
    final String identifier;

    private CloudHsmCluster(Map<String, Object> settings, String identifier) {
        this.settings = settings;
        this.identifier = identifier;
    }

    /** Returns a new builder. */
    public static CloudHsmClusterBuilder builder() {
        return new CloudHsmClusterBuilder();
    }

    /** Builds a {@link CloudHsmCluster}. */
    public static final class CloudHsmClusterBuilder {
        private final List<Object> servers = new ArrayList<>();
        private final Map<String, Object> options = new LinkedHashMap<>();
        private String certificate;
        private String identifier;

        private CloudHsmClusterBuilder() {}

        /** Sets the cluster ID, which is also the provider's name. */
        public CloudHsmClusterBuilder withClusterUniqueIdentifier(String identifier) {
            this.identifier = identifier;
            return this;
        }

        /** Sets the path of the cluster's CA certificate. */
        public CloudHsmClusterBuilder withHsmCAFilePath(String file) {
            certificate = file;
            return this;
        }

        /** Sets an option. */
        public CloudHsmClusterBuilder withOptions(OptionalParameters option, boolean value) {
            // Both settings are named "disable_...", but only VALIDATE_KEY_AT_INIT is negated.
            // Applications rely on KEY_AVAILABILITY_CHECK = true disabling that check.
            options.put(option == OptionalParameters.VALIDATE_KEY_AT_INIT
                            ? "disable_validate_key_at_init"
                            : "disable_key_availability_check",
                    option == OptionalParameters.VALIDATE_KEY_AT_INIT ? !value : value);
            return this;
        }

        /** Adds a server. */
        public CloudHsmClusterBuilder withServer(CloudHsmServer server) {
            servers.add(server.settings);
            return this;
        }

        /** Builds the cluster configuration. */
        public CloudHsmCluster build() {
            Map<String, Object> settings = new LinkedHashMap<>();
            settings.put("cluster_id", identifier);
            settings.put("hsm_ca_file", certificate);
            settings.put("servers", new ArrayList<>(servers));
            settings.put("options", new LinkedHashMap<>(options));
            return new CloudHsmCluster(settings, identifier);
        }
    }
}
