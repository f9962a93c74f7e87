package com.amazonaws.cloudhsm.jce.provider;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A cluster in a programmatic configuration. */
public final class CloudHsmCluster {
    /** The cluster as in a configuration file. */
    final Map<String, Object> settings;

    /** The name of its provider, or null. */
    final String identifier;

    private CloudHsmCluster(Map<String, Object> settings, String identifier) {
        this.settings = settings;
        this.identifier = identifier;
    }

    /** Begins to describe a cluster. */
    public static CloudHsmClusterBuilder builder() {
        return new CloudHsmClusterBuilder();
    }

    /** Describes a cluster. */
    public static final class CloudHsmClusterBuilder {
        private final List<Object> servers = new ArrayList<>();
        private final Map<String, Object> options = new LinkedHashMap<>();
        private String certificate;
        private String identifier;

        private CloudHsmClusterBuilder() {}

        /** Sets the ID of the cluster, which also is the name of its provider. */
        public CloudHsmClusterBuilder withClusterUniqueIdentifier(String identifier) {
            this.identifier = identifier;
            return this;
        }

        /** Sets the file with the cluster's certificate. */
        public CloudHsmClusterBuilder withHsmCAFilePath(String file) {
            certificate = file;
            return this;
        }

        /** Sets a switch. */
        public CloudHsmClusterBuilder withOptions(OptionalParameters option, boolean value) {
            // The second switch turns something off: programs rely on it.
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

        /** The cluster. */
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
