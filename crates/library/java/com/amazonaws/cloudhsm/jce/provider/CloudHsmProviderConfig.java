package com.amazonaws.cloudhsm.jce.provider;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;

/** A programmatic provider configuration, used in place of {@code cloudhsm-jce.cfg}. */
public final class CloudHsmProviderConfig {
    private final CloudHsmCluster cluster;
    private final CloudHsmLoggingConfig logging;
    private final String name;

    private CloudHsmProviderConfig(CloudHsmCluster cluster, CloudHsmLoggingConfig logging) {
        this.cluster = cluster;
        this.logging = logging;
        boolean isNamed = cluster != null && cluster.identifier != null;
        name = isNamed ? cluster.identifier : UUID.randomUUID().toString();
    }

    /** Returns a new builder. */
    public static CloudHsmProviderConfigBuilder builder() {
        return new CloudHsmProviderConfigBuilder();
    }

    /** Returns the provider's name: the cluster ID, or a random UUID if there is none. */
    String getProviderName() {
        return name;
    }

    /** Returns this configuration in the JSON format of the configuration file. */
    String toJson() {
        Map<String, Object> file = new LinkedHashMap<>();
        if (cluster != null) {
            Map<String, Object> entry = new LinkedHashMap<>();
            entry.put("type", "hsm1");
            entry.put("cluster", cluster.settings);
            file.put("clusters", Collections.singletonList(entry));
        }
        file.put("logging", logging == null ? null : logging.settings);
        return Json.of(file);
    }

    /** Builds a {@link CloudHsmProviderConfig}. */
    public static final class CloudHsmProviderConfigBuilder {
        private CloudHsmCluster cluster;
        private CloudHsmLoggingConfig logging;

        private CloudHsmProviderConfigBuilder() {}

        /** Sets the cluster. */
        public CloudHsmProviderConfigBuilder withCluster(CloudHsmCluster cluster) {
            this.cluster = cluster;
            return this;
        }

        /** Sets the logging configuration. */
        public CloudHsmProviderConfigBuilder withCloudHsmLogging(CloudHsmLoggingConfig logging) {
            this.logging = logging;
            return this;
        }

        /** Builds the provider configuration. */
        public CloudHsmProviderConfig build() {
            return new CloudHsmProviderConfig(cluster, logging);
        }
    }
}
