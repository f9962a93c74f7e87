/* Tests key derivation with ECDH and with the SP 800-108 counter KDF. */
#include "cloudhsm.h"

static CK_ULONG secret = CKO_SECRET_KEY, aes = CKK_AES, length = 32;

static CK_OBJECT_HANDLE derive(CK_SESSION_HANDLE session, CK_MECHANISM mechanism, CK_OBJECT_HANDLE base) {
    CK_ATTRIBUTE template[] = {
        ATTRIBUTE(CKA_CLASS, secret), ATTRIBUTE(CKA_KEY_TYPE, aes), ATTRIBUTE(CKA_VALUE_LEN, length),
        ATTRIBUTE(CKA_ENCRYPT, yes), ATTRIBUTE(CKA_DECRYPT, yes),
    };
    CK_OBJECT_HANDLE key;
    OK(C_DeriveKey, session, &mechanism, base, template, COUNT(template), &key);
    return key;
}

/* Checks that two keys are equal by decrypting with one what the other encrypted. */
static void check_same(CK_SESSION_HANDLE session, CK_OBJECT_HANDLE one, CK_OBJECT_HANDLE other) {
    CK_BYTE vector[12] = {0}, text[] = "the same key", encrypted[100], decrypted[100];
    CK_GCM_PARAMS gcm = {vector, 12, 0, NULL, 0, 128};
    CK_MECHANISM mechanism = {CKM_AES_GCM, &gcm, sizeof gcm};
    CK_ULONG room = sizeof encrypted, back = sizeof decrypted;
    OK(C_EncryptInit, session, &mechanism, one);
    OK(C_Encrypt, session, text, N(sizeof text), encrypted, &room);
    OK(C_DecryptInit, session, &mechanism, other);
    OK(C_Decrypt, session, encrypted, room, decrypted, &back);
    CHECK(back == sizeof text && !memcmp(text, decrypted, back));
}

static CK_MECHANISM ecdh(CK_SESSION_HANDLE session, CK_OBJECT_HANDLE other, CK_ECDH1_DERIVE_PARAMS *parameters) {
    /* Pass the point as CKA_EC_POINT returns it, including its DER header. */
    CK_ATTRIBUTE point = {CKA_EC_POINT, NULL, 0};
    OK(C_GetAttributeValue, session, other, &point, N(1));
    point.pValue = malloc(point.ulValueLen);
    OK(C_GetAttributeValue, session, other, &point, N(1));
    *parameters = (CK_ECDH1_DERIVE_PARAMS){CKD_CLOUDHSM_X963_SHA256_KDF, 0, NULL, point.ulValueLen, point.pValue};
    return (CK_MECHANISM){CKM_ECDH1_DERIVE, parameters, sizeof *parameters};
}

static void check_counter_kdf(CK_SESSION_HANDLE session, CK_ULONG function, CK_OBJECT_HANDLE base) {
    CK_SP800_108_COUNTER_FORMAT counter = {32};
    CK_SP800_108_DKM_LENGTH_FORMAT format = {1, 32};
    CK_BYTE label[] = {'l'}, context[] = {'c'}, fixed[] = {'l', 0, 'c'};
    CK_PRF_DATA_PARAM older[] = {
        {SP800_108_COUNTER_FORMAT, &counter, sizeof counter}, {SP800_108_PRF_LABEL, label, 1},
        {SP800_108_DKM_FORMAT, &format, sizeof format}, {SP800_108_PRF_CONTEXT, context, 1},
    };
    CK_PRF_DATA_PARAM newer[] = {
        {CK_SP800_108_ITERATION_VARIABLE, &counter, sizeof counter}, {CK_SP800_108_BYTE_ARRAY, fixed, 3},
        {CK_SP800_108_DKM_LENGTH, &format, sizeof format},
    };
    CK_SP800_108_KDF_PARAMS one = {function, COUNT(older), older}, other = {function, COUNT(newer), newer};
    CK_MECHANISM with_older = {CKM_CLOUDHSM_SP800_108_COUNTER_KDF, &one, sizeof one};
    CK_MECHANISM with_newer = {CKM_CLOUDHSM_SP800_108_COUNTER_KDF, &other, sizeof other};
    check_same(session, derive(session, with_older, base), derive(session, with_newer, base));
}

int main(int number, char **arguments) {
    CK_SESSION_HANDLE session = log_in(number, arguments);
    CK_OBJECT_HANDLE ours[2], theirs[2], base;
    make_pair(session, CKM_EC_KEY_PAIR_GEN, ours);
    make_pair(session, CKM_EC_KEY_PAIR_GEN, theirs);
    CK_ECDH1_DERIVE_PARAMS one, other;
    CK_OBJECT_HANDLE key = derive(session, ecdh(session, theirs[0], &one), ours[1]);
    check_same(session, key, derive(session, ecdh(session, ours[0], &other), theirs[1]));

    CK_ATTRIBUTE template[] = {ATTRIBUTE(CKA_VALUE_LEN, length), ATTRIBUTE(CKA_DERIVE, yes)};
    CK_MECHANISM make = {CKM_GENERIC_SECRET_KEY_GEN, NULL, 0};
    OK(C_GenerateKey, session, &make, template, N(2), &base);
    check_counter_kdf(session, CKM_SHA256_HMAC, base);
    make.mechanism = CKM_AES_KEY_GEN;
    OK(C_GenerateKey, session, &make, template, N(2), &base);
    check_counter_kdf(session, CKM_AES_CMAC, base);
    check_counter_kdf(session, CKM_SHA512_HMAC, base);
    OK(C_Finalize, NULL);
    return 0;
}
