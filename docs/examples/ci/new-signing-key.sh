#!/bin/sh
# Generates a non-extractable signing key, unless it exists, and writes its
# public key to a file. This is a stand-in for your own script. Nothing in it is
# specific to kmu.
#
#   new-signing-key.sh LABEL FILE
#
# HSM_USER and HSM_PASSWORD are the crypto user's credentials.
set -eu

# Runs a command and sets $output. key_mgmt_util exits with 0 even if the
# command fails, so look for the success of the function that it calls.
hsm() {
    function=$1
    shift
    output=$(key_mgmt_util singlecmd loginHSM -u CU -s "$HSM_USER" -p "$HSM_PASSWORD" "$@")
    if ! echo "$output" | grep -q "$function returned: 0x00"; then
        echo "new-signing-key: $1 failed" >&2
        exit 1
    fi
}

# An earlier attempt may have generated the key before it failed.
hsm Cfm3FindKey findKey -l "$1" -c 2
handle=$(echo "$output" | sed -n '/Handles of matching keys/{n;p;}' | tr -d '[:space:]')
if [ -z "$handle" ]; then
    hsm Cfm3GenerateKeyPair genECCKeyPair -i 2 -l "$1" -nex
    handle=$(echo "$output" | sed -n 's/.*public key handle: \([0-9]*\).*/\1/p')
fi

hsm Cfm3ExportPubKey exportPubKey -k "$handle" -out "$2"
echo "$1: $2"
