/** Assertions for the test programs in this directory. */
class Checks {
    /** An action that may throw. */
    interface Action {
        void run() throws Exception;
    }

    static void require(boolean condition, Object what) {
        if (!condition) {
            throw new AssertionError(what);
        }
    }

    /** Asserts that the action throws exactly the given class, and returns the exception. */
    static <E extends Exception> E assertThrows(Class<E> expected, Action action) {
        return assertThrows(expected, "", action);
    }

    /** Also asserts that the exception's message contains {@code reason}. */
    static <E extends Exception> E assertThrows(Class<E> expected, String reason, Action action) {
        try {
            action.run();
        } catch (Exception refused) {
            String message = String.valueOf(refused.getMessage());
            require(refused.getClass() == expected && message.contains(reason), refused);
            return expected.cast(refused);
        }
        throw new AssertionError("no " + expected.getSimpleName() + ": " + reason);
    }
}
