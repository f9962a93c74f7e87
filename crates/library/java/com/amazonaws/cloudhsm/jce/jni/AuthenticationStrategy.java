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

    /** Creates credentials from a user name and a password. The user type is ignored. */
    public static AuthenticationStrategy createUsernamePasswordStrategy(
            UserType type, String name, char[] password) {
        return new AuthenticationStrategy(name, password);
    }

    /** Returns the user name. */
    public String getUsername() {
        return name;
    }

    /** Returns a copy of the password. */
    public char[] getPassword() {
        return password.clone();
    }
}
