package com.cavium.cfm2;

import com.amazonaws.cloudhsm.jce.jni.Refusal;

/**
 * Thrown if the HSM rejects a request or doesn't respond. JCA methods report it as the cause of
 * their own exceptions.
 */
public class CFM2Exception extends Refusal {
    private static final long serialVersionUID = 1;

    private final int status;

    CFM2Exception(Kind kind, String reason, int status) {
        super(kind, reason);
        this.status = status;
    }

    /** Returns the HSM's return code, or 0 if the error didn't come from the HSM. */
    public int getStatus() {
        return status;
    }

    /** Returns whether the exception or one of its causes reports a failed or missing login. */
    public static boolean isAuthenticationFailure(Throwable thrown) {
        Kind kind = kindOf(thrown);
        return kind == Kind.UNAUTHENTICATED || kind == Kind.WRONG_PASSWORD || kind == Kind.LOCKED;
    }

    /** Returns whether the exception or one of its causes reports a lost connection. */
    public static boolean isClientDisconnectError(Throwable thrown) {
        return kindOf(thrown) == Kind.LOST;
    }

    private static Kind kindOf(Throwable thrown) {
        for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
            if (cause instanceof CFM2Exception) {
                return ((CFM2Exception) cause).getKind();
            }
        }
        return Kind.OTHER;
    }
}
