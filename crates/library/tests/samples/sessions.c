/* Tests that all sessions share one login, and that closing a session deletes its session keys. */
#include "cloudhsm.h"

static void check_states(CK_SESSION_HANDLE *sessions, int count, CK_ULONG state) {
    for (int at = 0; at < count; at++) {
        CK_SESSION_INFO info;
        OK(C_GetSessionInfo, sessions[at], &info);
        CHECK(info.state == state);
    }
}

static CK_RV sign_and_verify(CK_SESSION_HANDLE session, CK_OBJECT_HANDLE pair[2]) {
    CK_MECHANISM mechanism = {CKM_ECDSA_SHA512, NULL, 0};
    CK_BYTE data[] = "data", signature[200];
    CK_ULONG length = sizeof signature;
    CK_RV code = CALL(C_SignInit, session, &mechanism, pair[1]);
    if (code != CKR_OK)
        return code;
    OK(C_Sign, session, data, N(sizeof data), signature, &length);
    OK(C_VerifyInit, session, &mechanism, pair[0]);
    return CALL(C_Verify, session, data, N(sizeof data), signature, length);
}

int main(int count, char **arguments) {
    char *pin = begin(count, arguments);
    CK_SESSION_HANDLE sessions[3] = {open_session(), open_session(), open_session()};
    check_states(sessions, 3, CKS_RW_PUBLIC_SESSION);
    OK(C_Login, sessions[0], N(1), pin, N(strlen(pin)));
    check_states(sessions, 3, CKS_RW_USER_FUNCTIONS);
    CHECK(CALL(C_Login, sessions[1], N(1), pin, N(strlen(pin))) == CKR_USER_ALREADY_LOGGED_IN);

    CK_OBJECT_HANDLE pair[2];
    make_pair(sessions[0], CKM_EC_KEY_PAIR_GEN, pair);
    CHECK(sign_and_verify(sessions[1], pair) == CKR_OK);
    CHECK(sign_and_verify(sessions[2], pair) == CKR_OK);
    OK(C_CloseSession, sessions[0]);
    CHECK(sign_and_verify(sessions[1], pair) == CKR_KEY_HANDLE_INVALID);
    check_states(sessions + 1, 2, CKS_RW_USER_FUNCTIONS);
    OK(C_Logout, sessions[2]);
    check_states(sessions + 1, 2, CKS_RW_PUBLIC_SESSION);
    OK(C_Finalize, NULL);
    return 0;
}
