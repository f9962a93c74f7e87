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

    /** Begins a configuration. */
    public static CloudHsmProviderConfigBuilder builder() {
        return new CloudHsmProviderConfigBuilder();
    }

    /** The name of the provider. */
    String getProviderName() {
        return name;
    }

    /** The same configuration as a file has it. */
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

    /** Builds a configuration. */
    public static final class CloudHsmProviderConfigBuilder {
        private CloudHsmCluster cluster;
        private CloudHsmLoggingConfig logging;

        private CloudHsmProviderConfigBuilder() {}

        /** Sets the cluster. */
        public CloudHsmProviderConfigBuilder withCluster(CloudHsmCluster cluster) {
            this.cluster = cluster;
            return this;
        }

        /** Sets the log. */
        public CloudHsmProviderConfigBuilder withCloudHsmLogging(CloudHsmLoggingConfig logging) {
            this.logging = logging;
            return this;
        }

        /** The configuration. */
        public CloudHsmProviderConfig build() {
            return new CloudHsmProviderConfig(cluster, logging);
        }
    }
}
