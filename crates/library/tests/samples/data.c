/* Tests signatures, digests and encryption, both single-part and multi-part. */
#include "cloudhsm.h"

static CK_BYTE text[64] = "Sixty-four bytes: four blocks of AES, and eight of Triple DES...";

static void sign(CK_SESSION_HANDLE session, CK_ULONG number, CK_OBJECT_HANDLE pair[2]) {
    CK_MECHANISM mechanism = {number, NULL, 0};
    CK_ULONG length = 0, room;
    OK(C_SignInit, session, &mechanism, pair[1]);
    OK(C_Sign, session, text, N(64), NULL, &length);
    CHECK(length == (number == CKM_ECDSA_SHA512 ? 64 : 256));
    CK_BYTE *signature = malloc(length);
    OK(C_Sign, session, text, N(64), signature, &length);
    OK(C_VerifyInit, session, &mechanism, pair[0]);
    OK(C_VerifyUpdate, session, text, N(10));
    OK(C_VerifyUpdate, session, text + 10, N(54));
    OK(C_VerifyFinal, session, signature, length);

    OK(C_SignInit, session, &mechanism, pair[1]);
    OK(C_SignUpdate, session, text, N(63));
    OK(C_SignUpdate, session, text + 63, N(1));
    OK(C_SignFinal, session, NULL, &room);
    CHECK(room == length);
    OK(C_SignFinal, session, signature, &room);
    OK(C_VerifyInit, session, &mechanism, pair[0]);
    OK(C_Verify, session, text, N(64), signature, room);
    free(signature);
}

static void digest(CK_SESSION_HANDLE session) {
    CK_MECHANISM mechanism = {CKM_SHA512, NULL, 0};
    CK_BYTE whole[64], parts[64];
    CK_ULONG length = 0;
    OK(C_DigestInit, session, &mechanism);
    OK(C_Digest, session, text, N(64), NULL, &length);
    CHECK(length == 64);
    OK(C_Digest, session, text, N(64), whole, &length);
    OK(C_DigestInit, session, &mechanism);
    OK(C_DigestUpdate, session, text, N(1));
    OK(C_DigestUpdate, session, text + 1, N(63));
    OK(C_DigestFinal, session, parts, &length);
    CHECK(!memcmp(whole, parts, 64));
}

/* Encrypts in a single part into an oversized buffer, and decrypts in multiple parts. */
static void encrypt(CK_SESSION_HANDLE session, CK_OBJECT_HANDLE key, CK_MECHANISM mechanism) {
    CK_BYTE encrypted[200], decrypted[200];
    CK_ULONG length = 0, used = 0, room;
    OK(C_EncryptInit, session, &mechanism, key);
    OK(C_Encrypt, session, text, N(64), NULL, &length);
    CHECK(length >= 64 && length <= 80);
    length = sizeof encrypted;
    OK(C_Encrypt, session, text, N(64), encrypted, &length);
    OK(C_DecryptInit, session, &mechanism, key);
    for (CK_ULONG at = 0; at < length; at += 24) {
        room = sizeof decrypted - used;
        OK(C_DecryptUpdate, session, encrypted + at, length - at < 24 ? length - at : N(24), decrypted + used, &room);
        used += room;
    }
    room = sizeof decrypted - used;
    OK(C_DecryptFinal, session, decrypted + used, &room);
    CHECK(used + room == 64 && !memcmp(decrypted, text, 64));
}

/* The caller passes an all-zero IV, which the HSM overwrites with the one it generates. */
static void encrypt_with_gcm(CK_SESSION_HANDLE session, CK_OBJECT_HANDLE key) {
    CK_BYTE vector[12] = {0}, zeros[12] = {0}, aad[] = "authenticated", encrypted[200], decrypted[200];
    CK_GCM_PARAMS parameters = {vector, 12, 0, aad, sizeof aad, 128};
    CK_MECHANISM mechanism = {CKM_AES_GCM, &parameters, sizeof parameters};
    CK_ULONG length = 0;
    OK(C_EncryptInit, session, &mechanism, key);
    OK(C_Encrypt, session, text, N(64), NULL, &length);
    CHECK(length == 80);
    length = sizeof encrypted;
    OK(C_Encrypt, session, text, N(64), encrypted, &length);
    CHECK(length == 80 && memcmp(vector, zeros, 12));
    CHECK(CALL(C_EncryptInit, session, &mechanism, key) == CKR_MECHANISM_PARAM_INVALID);
    OK(C_DecryptInit, session, &mechanism, key);
    length = sizeof decrypted;
    OK(C_Decrypt, session, encrypted, N(80), decrypted, &length);
    CHECK(length == 64 && !memcmp(decrypted, text, 64));
}

int main(int count, char **arguments) {
    CK_SESSION_HANDLE session = log_in(count, arguments);
    CK_OBJECT_HANDLE pair[2], aes = make_aes(session, 32), des;
    make_pair(session, CKM_EC_KEY_PAIR_GEN, pair);
    sign(session, CKM_ECDSA_SHA512, pair);
    make_pair(session, CKM_RSA_X9_31_KEY_PAIR_GEN, pair);
    sign(session, CKM_SHA512_RSA_PKCS, pair);
    digest(session);

    CK_BYTE vector[16] = "0123456789abcdef", random[32] = {0}, zeros[32] = {0};
    CK_AES_CTR_PARAMS counter = {128, {0}};
    encrypt(session, aes, (CK_MECHANISM){CKM_AES_ECB, NULL, 0});
    encrypt(session, aes, (CK_MECHANISM){CKM_AES_CBC, vector, 16});
    encrypt(session, aes, (CK_MECHANISM){CKM_AES_CBC_PAD, vector, 16});
    encrypt(session, aes, (CK_MECHANISM){CKM_AES_CTR, &counter, sizeof counter});
    CK_MECHANISM make_des = {CKM_DES3_KEY_GEN, NULL, 0};
    CK_ATTRIBUTE uses[] = {ATTRIBUTE(CKA_ENCRYPT, yes), ATTRIBUTE(CKA_DECRYPT, yes)};
    OK(C_GenerateKey, session, &make_des, uses, N(2), &des);
    encrypt(session, des, (CK_MECHANISM){CKM_DES3_ECB, NULL, 0});
    encrypt_with_gcm(session, aes);

    OK(C_GenerateRandom, session, random, N(32));
    CHECK(memcmp(random, zeros, 32));
    CK_SESSION_INFO here;
    CK_MECHANISM_INFO info;
    OK(C_GetSessionInfo, session, &here);
    OK(C_GetMechanismInfo, here.slotID, N(CKM_RSA_X9_31_KEY_PAIR_GEN), &info);
    CHECK(info.ulMinKeySize == 2048 && info.ulMaxKeySize == 4096);
    OK(C_Finalize, NULL);
    return 0;
}
