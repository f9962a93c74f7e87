/* Tests wrapping and unwrapping keys, and wrap and unwrap templates. */
#include "cloudhsm.h"

static CK_ULONG secret = CKO_SECRET_KEY, private = CKO_PRIVATE_KEY, aes = CKK_AES, rsa = CKK_RSA;

static CK_OBJECT_HANDLE wrap_and_unwrap(
    CK_SESSION_HANDLE session, CK_MECHANISM mechanism, CK_OBJECT_HANDLE wrapping, CK_OBJECT_HANDLE unwrapping,
    CK_OBJECT_HANDLE key, int is_rsa
) {
    CK_ATTRIBUTE template[] = {
        {CKA_CLASS, is_rsa ? &private : &secret, sizeof secret}, {CKA_KEY_TYPE, is_rsa ? &rsa : &aes, sizeof aes},
        ATTRIBUTE(CKA_TOKEN, no), ATTRIBUTE(CKA_EXTRACTABLE, yes),
    };
    CK_ULONG length = 0;
    CK_OBJECT_HANDLE back;
    OK(C_WrapKey, session, &mechanism, wrapping, key, NULL, &length);
    CK_BYTE *wrapped = malloc(length);
    OK(C_WrapKey, session, &mechanism, wrapping, key, wrapped, &length);
    OK(C_UnwrapKey, session, &mechanism, unwrapping, wrapped, length, template, COUNT(template), &back);
    free(wrapped);
    return back;
}

/* Tests a wrap template that allows only keys with CKA_ENCRYPT set. */
static void wrap_with_template(CK_SESSION_HANDLE session) {
    CK_ULONG length = 32, room = 200;
    CK_MECHANISM make = {CKM_AES_KEY_GEN, NULL, 0}, wrap = {CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD, NULL, 0};
    CK_ATTRIBUTE wanted[] = {ATTRIBUTE(CKA_ENCRYPT, yes)};
    CK_ATTRIBUTE template[] = {
        ATTRIBUTE(CKA_VALUE_LEN, length), ATTRIBUTE(CKA_WRAP, yes), ATTRIBUTE(CKA_WRAP_TEMPLATE, wanted),
    };
    CK_ATTRIBUTE idle[] = {ATTRIBUTE(CKA_VALUE_LEN, length), ATTRIBUTE(CKA_ENCRYPT, no)};
    CK_OBJECT_HANDLE wrapping, refused, accepted = make_aes(session, 16);
    CK_BYTE wrapped[200];
    OK(C_GenerateKey, session, &make, template, COUNT(template), &wrapping);
    OK(C_GenerateKey, session, &make, idle, COUNT(idle), &refused);
    OK(C_WrapKey, session, &wrap, wrapping, accepted, wrapped, &room);
    CHECK(CALL(C_WrapKey, session, &wrap, wrapping, refused, wrapped, &room) == CKR_KEY_HANDLE_INVALID);

    /* Read the template back into caller-allocated buffers. */
    CK_BBOOL value = 0;
    CK_ATTRIBUTE inner[1] = {{0, NULL, 0}}, asked = {CKA_WRAP_TEMPLATE, NULL, 0};
    OK(C_GetAttributeValue, session, wrapping, &asked, N(1));
    CHECK(asked.ulValueLen == sizeof inner);
    asked.pValue = inner;
    inner[0].pValue = &value;
    inner[0].ulValueLen = 1;
    OK(C_GetAttributeValue, session, wrapping, &asked, N(1));
    CHECK(inner[0].type == CKA_ENCRYPT && inner[0].ulValueLen == 1 && value == 1);
}

/* Tests an unwrap template that makes unwrapped keys non-extractable. */
static void unwrap_with_template(CK_SESSION_HANDLE session) {
    CK_ULONG length = 32, room = 200;
    CK_MECHANISM make = {CKM_AES_KEY_GEN, NULL, 0}, wrap = {CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD, NULL, 0};
    CK_ATTRIBUTE becomes[] = {ATTRIBUTE(CKA_EXTRACTABLE, no)};
    CK_ATTRIBUTE template[] = {
        ATTRIBUTE(CKA_VALUE_LEN, length), ATTRIBUTE(CKA_WRAP, yes), ATTRIBUTE(CKA_UNWRAP, yes),
        ATTRIBUTE(CKA_UNWRAP_TEMPLATE, becomes),
    };
    CK_OBJECT_HANDLE unwrapping, back;
    CK_BYTE wrapped[200];
    CK_BBOOL extractable = 1;
    OK(C_GenerateKey, session, &make, template, COUNT(template), &unwrapping);
    OK(C_WrapKey, session, &wrap, unwrapping, make_aes(session, 16), wrapped, &room);
    CK_ATTRIBUTE given[] = {
        ATTRIBUTE(CKA_CLASS, secret), ATTRIBUTE(CKA_KEY_TYPE, aes), ATTRIBUTE(CKA_EXTRACTABLE, yes),
    };
    CHECK(CALL(C_UnwrapKey, session, &wrap, unwrapping, wrapped, room, given, N(3), &back) == CKR_TEMPLATE_INCONSISTENT);
    OK(C_UnwrapKey, session, &wrap, unwrapping, wrapped, room, given, N(2), &back);
    CK_ATTRIBUTE asked[] = {ATTRIBUTE(CKA_EXTRACTABLE, extractable)};
    OK(C_GetAttributeValue, session, back, asked, N(1));
    CHECK(!extractable);
}

int main(int count, char **arguments) {
    CK_SESSION_HANDLE session = log_in(count, arguments);
    CK_OBJECT_HANDLE pair[2], key = make_aes(session, 32), payload = make_aes(session, 32);
    make_pair(session, CKM_RSA_X9_31_KEY_PAIR_GEN, pair);
    CK_ULONG ways[] = {
        CKM_CLOUDHSM_AES_KEY_WRAP_PKCS5_PAD, CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD, CKM_CLOUDHSM_AES_KEY_WRAP_ZERO_PAD,
    };
    for (int at = 0; at < 3; at++) {
        CK_MECHANISM mechanism = {ways[at], NULL, 0};
        wrap_and_unwrap(session, mechanism, key, key, payload, 0);
        /* Few RSA private keys fill whole blocks, so they need a mechanism that pads. */
        if (ways[at] != CKM_CLOUDHSM_AES_KEY_WRAP_NO_PAD) {
            wrap_and_unwrap(session, mechanism, key, key, pair[1], 1);
        }
    }
    /* The length query, the wrap and the unwrap all share one parameter structure. */
    CK_BYTE vector[12] = {0};
    CK_GCM_PARAMS gcm = {vector, 12, 0, NULL, 0, 128};
    wrap_and_unwrap(session, (CK_MECHANISM){CKM_AES_GCM, &gcm, sizeof gcm}, key, key, payload, 0);
    CK_RSA_PKCS_OAEP_PARAMS oaep = {CKM_SHA256, CKG_MGF1_SHA256, 0, NULL, 0};
    CK_RSA_AES_KEY_WRAP_PARAMS both = {256, &oaep};
    wrap_and_unwrap(session, (CK_MECHANISM){CKM_RSA_PKCS_OAEP, &oaep, sizeof oaep}, pair[0], pair[1], payload, 0);
    wrap_and_unwrap(session, (CK_MECHANISM){CKM_RSA_AES_KEY_WRAP, &both, sizeof both}, pair[0], pair[1], pair[1], 1);
    wrap_with_template(session);
    unwrap_with_template(session);
    OK(C_Finalize, NULL);
    return 0;
}
