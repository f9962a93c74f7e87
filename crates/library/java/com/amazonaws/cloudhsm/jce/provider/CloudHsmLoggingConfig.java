package com.amazonaws.cloudhsm.jce.provider;

import java.util.LinkedHashMap;
import java.util.Map;

/** The log settings in a programmatic configuration. */
public final class CloudHsmLoggingConfig {
    /** The settings, structured as in the configuration file. */
    final Map<String, Object> settings;

    private CloudHsmLoggingConfig(Map<String, Object> settings) {
        this.settings = new LinkedHashMap<>(settings);
    }

    /** Returns a new builder. */
    public static CloudHsmLoggingConfigBuilder builder() {
        return new CloudHsmLoggingConfigBuilder();
    }

    /** Builds a {@link CloudHsmLoggingConfig}. */
    public static final class CloudHsmLoggingConfigBuilder {
        private final Map<String, Object> settings = new LinkedHashMap<>();

        private CloudHsmLoggingConfigBuilder() {}

        /** Sets the log destination: {@code file} or {@code term}. */
        public CloudHsmLoggingConfigBuilder withLogType(String type) {
            return with("log_type", type);
        }

        /** Sets the path of the log file. */
        public CloudHsmLoggingConfigBuilder withLogFile(String file) {
            return with("log_file", file);
        }

        /** Sets the log level, such as {@code error}, {@code warn} or {@code info}. */
        public CloudHsmLoggingConfigBuilder withLogLevel(String level) {
            return with("log_level", level);
        }

        /** Sets the log rotation interval. kmu ignores it and writes a single file. */
        public CloudHsmLoggingConfigBuilder withLogInterval(String interval) {
            return with("log_interval", interval);
        }

        private CloudHsmLoggingConfigBuilder with(String name, String value) {
            settings.put(name, value);
            return this;
        }

        /** Builds the logging configuration. */
        public CloudHsmLoggingConfig build() {
            return new CloudHsmLoggingConfig(settings);
        }
    }
}
