#!/bin/sh
# Generates a non-extractable signing key and writes its public key to a file.
# This is a stand-in for your own script. Nothing in it is specific to kmu.
#
#   new-signing-key.sh LABEL FILE
#
# KEY_MGMT_UTIL is the program to run. HSM_USER and HSM_PASSWORD are the crypto
# user's credentials.
set -eu

util=${KEY_MGMT_UTIL:-/opt/cloudhsm/bin/key_mgmt_util}

hsm() {
    "$util" singlecmd loginHSM -u CU -s "$HSM_USER" -p "$HSM_PASSWORD" "$@"
}

fail() {
    echo "new-signing-key: $1" >&2
    exit 1
}

output=$(hsm genECCKeyPair -i 2 -l "$1" -nex)
# key_mgmt_util exits with 0 even on failure, so check its output.
echo "$output" | grep -q 'Cfm3GenerateKeyPair returned: 0x00' || fail "could not generate the key"
handle=$(echo "$output" | sed -n 's/.*public key handle: \([0-9]*\).*/\1/p')

hsm exportPubKey -k "$handle" -out "$2" |
    grep -q 'Cfm3ExportPubKey returned: 0x00' || fail "could not export public key $handle"
echo "$1: $2"
