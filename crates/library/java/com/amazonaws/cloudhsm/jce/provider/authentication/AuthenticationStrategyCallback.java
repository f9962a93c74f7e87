package com.amazonaws.cloudhsm.jce.provider.authentication;

import com.amazonaws.cloudhsm.jce.jni.AuthenticationStrategy;
import javax.security.auth.callback.Callback;

/** A callback through which a program supplies its credentials. */
public class AuthenticationStrategyCallback implements Callback {
    private AuthenticationStrategy strategy;

    /** Sets the way to log in. */
    public void setAuthenticationStrategy(AuthenticationStrategy strategy) {
        this.strategy = strategy;
    }

    /** The way to log in, or null. */
    public AuthenticationStrategy getAuthenticationStrategy() {
        return strategy;
    }
}
