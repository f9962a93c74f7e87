/** The assertions of the programs in this folder. */
class Checks {
    /** Something that may throw. */
    interface Action {
        void run() throws Exception;
    }

    static void require(boolean condition, Object what) {
        if (!condition) {
            throw new AssertionError(what);
        }
    }

    /** Requires an exception of exactly this class, and returns it. */
    static <E extends Exception> E refuse(Class<E> expected, Action action) {
        return refuse(expected, "", action);
    }

    /** Requires an exception of exactly this class whose message has the reason, and returns it. */
    static <E extends Exception> E refuse(Class<E> expected, String reason, Action action) {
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
