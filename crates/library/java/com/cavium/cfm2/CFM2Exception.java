package com.cavium.cfm2;

import com.amazonaws.cloudhsm.jce.jni.Refusal;

/** The HSM rejected a request or didn't respond. Other exceptions have this as their cause. */
public class CFM2Exception extends Refusal {
    private static final long serialVersionUID = 1;

    private final int status;

    CFM2Exception(Kind kind, String reason, int status) {
        super(kind, reason);
        this.status = status;
    }

    /** The return code. 0 if kmu itself has refused the request. */
    public int getStatus() {
        return status;
    }

    /** Whether the login has failed, or is missing. */
    public static boolean isAuthenticationFailure(Throwable thrown) {
        Kind kind = kindOf(thrown);
        return kind == Kind.UNAUTHENTICATED || kind == Kind.WRONG_PASSWORD || kind == Kind.LOCKED;
    }

    /** Whether no HSM answers. */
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
