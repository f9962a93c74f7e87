#!/bin/sh
# Generates a non-extractable signing key, unless it exists, and writes its
# public key to a file. This is a stand-in for your own script. Nothing in it is
# specific to kmu.
#
#   new-signing-key.sh LABEL FILE
#
# HSM_USER and HSM_PASSWORD are the crypto user's credentials.
set -eu

# Runs a key_mgmt_util command and sets $output. Exits unless the command clearly succeeded.
hsm() {
    # The tool must connect and log in.
    output=$(key_mgmt_util singlecmd loginHSM -u CU -s "$HSM_USER" -p "$HSM_PASSWORD" "$@") &&
        # Ignore the login's success, and a heading that the classic dialect always prints.
        result=$(printf '%s\n' "$output" | sed '1,/^Command:/d; /^[[:blank:]]*Cluster Error Status$/d') &&
        # Ignore the lines that repeat a label or a file name, which could contain any word.
        result=$(printf '%s\n' "$result" | sed -E -e '/^(Written to:|Attributes dumped into)/d' \
            -e '/^[[:blank:]]*(Exported|Wrapped|PEM|Private|Object|signature|result) .*written to/d') &&
        # The command must report a success, or give its answer.
        echo "$result" | grep -E 'SUCCESS|file has (key|real)|FIPS state|CU has logged' > /dev/null &&
        # Every return code must be zero, on every HSM.
        ! echo "$result" | grep -Ei ': 0x0*[1-9a-f]' > /dev/null &&
        # There must be no other error, such as a file that couldn't be written.
        ! echo "$result" | grep -Ei 'error|failed|\[fail|couldn.t|not a valid' > /dev/null &&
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
