/*
 * Loads a PKCS #11 library. Microsoft's sample for certificate storage includes this file.
 */
#ifndef AZCLOUDHSM_HELPER_H
#define AZCLOUDHSM_HELPER_H

#include <dlfcn.h>
#include <stdio.h>

#include "cryptoki.h"

static void *module;
static CK_FUNCTION_LIST_PTR func_list;

/* Sets module and func_list. Returns 0 on success. */
static inline int load_lib(const char *path) {
    module = dlopen(path, RTLD_NOW);
    void *symbol = module ? dlsym(module, "C_GetFunctionList") : NULL;
    if (!symbol) {
        fprintf(stderr, "%s\n", dlerror());
        return -1;
    }
    return ((CK_C_GetFunctionList)symbol)(&func_list) == CKR_OK ? 0 : -1;
}

static inline int lib_close(void) {
    return module ? dlclose(module) : 0;
}

#endif
