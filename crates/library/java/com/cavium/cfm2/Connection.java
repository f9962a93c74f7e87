package com.cavium.cfm2;

import com.amazonaws.cloudhsm.jce.jni.Answer;
import com.amazonaws.cloudhsm.jce.jni.Dialect;
import com.amazonaws.cloudhsm.jce.jni.Library;
import com.amazonaws.cloudhsm.jce.jni.Operation;
import com.amazonaws.cloudhsm.jce.jni.Refusal;
import com.amazonaws.cloudhsm.jce.jni.Request;
import com.amazonaws.cloudhsm.jce.jni.exception.ProviderInitializationException;
import com.cavium.key.CaviumKey;
import java.util.concurrent.Callable;
import java.util.function.UnaryOperator;

/** The connection to the cluster, shared by all Client SDK 3 classes. */
final class Connection extends Dialect {
    private static boolean isOpen;

    private Connection() {}

    /** Opens the cluster unless it is already open. */
    static synchronized void ensureOpen() throws CFM2Exception {
        if (!isOpen) {
            renew();
        }
    }

    /** Opens the cluster, or reopens it if it was deleted and recreated. */
    static synchronized void renew() throws CFM2Exception {
        try {
            Library.load();
            new Connection().open();
        } catch (ProviderInitializationException | Refusal error) {
            throw new CFM2Exception(Refusal.Kind.INTERNAL, error.getMessage(), 0);
        }
        isOpen = true;
    }

    /** Sends a request whose arguments are appended by {@code parameters}. */
    static Answer send(Operation operation, UnaryOperator<Request> parameters)
            throws CFM2Exception {
        return run(() -> parameters.apply(new Request(operation, cluster())).send());
    }

    /** Opens the cluster if necessary and runs a task, reporting any failure as a CFM2Exception. */
    static <T> T run(Callable<T> work) throws CFM2Exception {
        ensureOpen();
        try {
            return work.call();
        } catch (Exception error) {
            for (Throwable cause = error; cause != null; cause = cause.getCause()) {
                if (cause instanceof CFM2Exception) {
                    throw(CFM2Exception) cause;
                }
            }
            throw new CFM2Exception(Refusal.Kind.OTHER, error.toString(), 0);
        }
    }

    @Override
    protected void logIn() throws Refusal {
        LoginManager.getInstance().login();
    }

    @Override
    protected Refusal refusal(Refusal.Kind kind, int code, String message) {
        return new CFM2Exception(kind, message, code);
    }

    @Override
    public CaviumKey read(Answer answer) {
        return CaviumKey.read(answer);
    }
}
