/* Tests object searches and reading attributes. */
#include "cloudhsm.h"

/* The PKCS#11 2.40 attributes to read, one per call. */
static const CK_ULONG ATTRIBUTES[] = {
    0x0, 0x1, 0x2, 0x3, 0x10, 0x11, 0x12, 0x80, 0x81, 0x82, 0x86, 0x87, 0x90, 0x100, 0x101, 0x102, 0x103, 0x104,
    0x105, 0x106, 0x107, 0x108, 0x109, 0x10A, 0x10B, 0x10C, 0x110, 0x111, 0x120, 0x121, 0x122, 0x123, 0x124,
    0x125, 0x126, 0x127, 0x128, 0x129, 0x130, 0x131, 0x132, 0x160, 0x161, 0x162, 0x163, 0x164, 0x165, 0x166,
    0x170, 0x171, 0x172, 0x180, 0x181, 0x202, 0x210, 0x40000211, 0x40000212, 0x40000600,
};

static void read_all(CK_SESSION_HANDLE session, CK_OBJECT_HANDLE key, int least) {
    int readable = 0;
    for (CK_ULONG at = 0; at < COUNT(ATTRIBUTES); at++) {
        CK_ATTRIBUTE asked = {ATTRIBUTES[at], NULL, 0};
        CK_RV code = CALL(C_GetAttributeValue, session, key, &asked, N(1));
        CHECK(code == CKR_OK || code == CKR_ATTRIBUTE_TYPE_INVALID || code == CKR_ATTRIBUTE_SENSITIVE);
        if (code != CKR_OK) {
            CHECK(asked.ulValueLen == ~0UL);
            continue;
        }
        readable++;
        /* With a buffer 8 bytes too large, the call must succeed and report the real length. */
        CK_ULONG length = asked.ulValueLen;
        asked.ulValueLen += 8;
        asked.pValue = calloc(1, asked.ulValueLen);
        OK(C_GetAttributeValue, session, key, &asked, N(1));
        CHECK(asked.ulValueLen == length);
        free(asked.pValue);
    }
    CHECK(readable >= least);
}

int main(int count, char **arguments) {
    CK_SESSION_HANDLE session = log_in(count, arguments);
    CK_OBJECT_HANDLE pair[2], keys[7], found[10];
    make_pair(session, CKM_RSA_X9_31_KEY_PAIR_GEN, pair);
    for (int at = 0; at < 7; at++)
        keys[at] = make_aes(session, 16);
    read_all(session, pair[0], 15);
    read_all(session, pair[1], 15);
    read_all(session, keys[0], 15);

    /* Fetch two handles at a time until none are left. */
    CK_ULONG class = CKO_SECRET_KEY, got, all = 0;
    CK_ATTRIBUTE secret[] = {ATTRIBUTE(CKA_CLASS, class)};
    OK(C_FindObjectsInit, session, secret, N(1));
    do {
        OK(C_FindObjects, session, found + all, N(2), &got);
        all += got;
    } while (got);
    OK(C_FindObjectsFinal, session);
    CHECK(all == 7 && !memcmp(found, keys, sizeof keys));

    /* With a null buffer, C_FindObjects counts the keys without consuming them. */
    OK(C_FindObjectsInit, session, secret, N(1));
    OK(C_FindObjects, session, NULL, N(2), &got);
    CHECK(got == 2);
    OK(C_FindObjects, session, found, N(10), &got);
    CHECK(got == 7);
    OK(C_FindObjectsFinal, session);

    /* A search by modulus must find both the public and the private key. */
    CK_BYTE modulus[256];
    CK_ATTRIBUTE by_modulus[] = {ATTRIBUTE(CKA_MODULUS, modulus)};
    OK(C_GetAttributeValue, session, pair[0], by_modulus, N(1));
    OK(C_FindObjectsInit, session, by_modulus, N(1));
    OK(C_FindObjects, session, found, N(10), &got);
    CHECK(got == 2 && found[0] == pair[0] && found[1] == pair[1]);
    OK(C_FindObjectsFinal, session);
    OK(C_Finalize, NULL);
    return 0;
}
