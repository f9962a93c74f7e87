package com.amazonaws.cloudhsm.jce.provider.authentication;

import com.amazonaws.cloudhsm.jce.jni.AuthenticationStrategy;
import javax.security.auth.callback.Callback;

/** A callback through which a program supplies its credentials. */
public class AuthenticationStrategyCallback implements Callback {
    private AuthenticationStrategy strategy;

    /** Sets the credentials. */
    public void setAuthenticationStrategy(AuthenticationStrategy strategy) {
        this.strategy = strategy;
    }

    /** Returns the credentials, or null if none were set. */
    public AuthenticationStrategy getAuthenticationStrategy() {
        return strategy;
    }
}
