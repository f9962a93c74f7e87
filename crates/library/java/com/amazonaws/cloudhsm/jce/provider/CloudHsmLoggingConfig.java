package com.amazonaws.cloudhsm.jce.provider;

import java.util.LinkedHashMap;
import java.util.Map;

/** The log settings in a programmatic configuration. */
public final class CloudHsmLoggingConfig {
    /** The log as in a configuration file. */
    final Map<String, Object> settings;

    private CloudHsmLoggingConfig(Map<String, Object> settings) {
        this.settings = new LinkedHashMap<>(settings);
    }

    /** Begins to describe a log. */
    public static CloudHsmLoggingConfigBuilder builder() {
        return new CloudHsmLoggingConfigBuilder();
    }

    /** Describes a log. */
    public static final class CloudHsmLoggingConfigBuilder {
        private final Map<String, Object> settings = new LinkedHashMap<>();

        private CloudHsmLoggingConfigBuilder() {}

        /** Sets the place: {@code file} or {@code term}. */
        public CloudHsmLoggingConfigBuilder withLogType(String type) {
            return with("log_type", type);
        }

        /** Sets the file. */
        public CloudHsmLoggingConfigBuilder withLogFile(String file) {
            return with("log_file", file);
        }

        /**
         * Sets the least important messages: {@code error}, {@code warn}, {@code info} and so on.
         */
        public CloudHsmLoggingConfigBuilder withLogLevel(String level) {
            return with("log_level", level);
        }

        /** Sets when a new file begins. kmu writes one file. */
        public CloudHsmLoggingConfigBuilder withLogInterval(String interval) {
            return with("log_interval", interval);
        }

        private CloudHsmLoggingConfigBuilder with(String name, String value) {
            settings.put(name, value);
            return this;
        }

        /** The log. */
        public CloudHsmLoggingConfig build() {
            return new CloudHsmLoggingConfig(settings);
        }
    }
}
