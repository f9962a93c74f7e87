#!/bin/sh
# Generates a non-extractable signing key, unless it exists, and writes its
# public key to a file. This is a stand-in for your own script. Nothing in it is
# specific to kmu.
#
#   new-signing-key.sh LABEL FILE
#
# HSM_USER and HSM_PASSWORD are the crypto user's credentials.
set -eu

# Runs a command and sets $output. key_mgmt_util exits with 0 even if the command fails, and may
# print SUCCESS without writing its file. So require a success, and no sign of a failure.
hsm() {
    output=$(key_mgmt_util singlecmd loginHSM -u CU -s "$HSM_USER" -p "$HSM_PASSWORD" "$@") &&
        # Skip the login's success, and the lines that repeat labels and file names.
        result=$(printf '%s\n' "$output" | sed -E '1,/^Command:/d; /^Written to:/d
            /^[[:blank:]]*(Exported|Wrapped|PEM|Private|Object|signature|result) .*written to/d') &&
        echo "$result" | grep -Eq 'SUCCESS|file has (key|real)|FIPS state|CU has logged' &&
        ! echo "$result" | grep -Eiq ': 0x0*[1-9a-f]|error|failed|\[fail|couldn.t|not a valid' &&
        return
    printf '%s\n' "$output" "$1 failed" >&2
    exit 1
}

# An earlier attempt may have generated the key before it failed.
hsm findKey -l "$1" -c 2
handle=$(echo "$output" | sed -n '/Handles of matching keys/{n;p;}' | tr -d '[:space:]')
if [ -z "$handle" ]; then
    hsm genECCKeyPair -i 2 -l "$1" -nex
    handle=$(echo "$output" | sed -n 's/.*public key handle: \([0-9]*\).*/\1/p')
fi

hsm exportPubKey -k "$handle" -out "$2"
echo "$1: $2"
