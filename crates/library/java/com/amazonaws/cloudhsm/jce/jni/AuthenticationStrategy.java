package com.amazonaws.cloudhsm.jce.jni;

import java.util.Objects;

/** The credentials for a login: a user name and a password. */
public final class AuthenticationStrategy {
    private final String name;
    private final char[] password;

    private AuthenticationStrategy(String name, char[] password) {
        this.name = Objects.requireNonNull(name, "the name");
        this.password = Objects.requireNonNull(password, "the password").clone();
    }

    /** A login with a name and a password. */
    public static AuthenticationStrategy createUsernamePasswordStrategy(
            UserType type, String name, char[] password) {
        return new AuthenticationStrategy(name, password);
    }

    /** The name of the user. */
    public String getUsername() {
        return name;
    }

    /** The password of the user. */
    public char[] getPassword() {
        return password.clone();
    }
}
