/* Loads the PKCS#11 library given as the argument, and prints what a program sees in slot 1. */
#include <string.h>

#include "pkcs11_headers/include/cryptoki.h"
#include "pkcs11_headers/include/helper.h"
#include "pkcs11_headers/include/pkcs11t.h"

static CK_RV log_in(CK_SESSION_HANDLE session, const char *pin) {
    return func_list->C_Login(session, CKU_USER, (CK_UTF8CHAR_PTR)pin, strlen(pin));
}

int main(int count, char **arguments) {
    CK_TOKEN_INFO info;
    CK_SESSION_HANDLE session;
    if (count != 2 || load_lib(arguments[1]) || func_list->C_Initialize(NULL_PTR) != CKR_OK) {
        return 1;
    }
    if (func_list->C_GetTokenInfo(1, &info) == CKR_SLOT_ID_INVALID) {
        return puts("no slot 1") < 0;
    }
    func_list->C_OpenSession(1, CKF_SERIAL_SESSION | CKF_RW_SESSION, NULL, NULL, &session);
    printf("%.8s, wrong PIN %#lx", info.label, log_in(session, "example_user:wrong_pwd"));
    printf(", login %lu", log_in(session, "example_user:example_pwd"));

    CK_OBJECT_HANDLE keys[8];
    CK_ULONG found = 0;
    func_list->C_FindObjectsInit(session, NULL, 0);
    func_list->C_FindObjects(session, keys, 8, &found);
    printf(", %lu keys", found);

    CK_MECHANISM mechanism = {CKM_DES3_KEY_GEN, NULL, 0};
    if (func_list->C_GenerateKey(session, &mechanism, NULL, 0, keys) == CKR_OK) {
        printf(", Triple DES on node %lu", keys[0] >> 18);
    }
    return puts("") < 0 || func_list->C_Finalize(NULL) != CKR_OK || lib_close();
}
