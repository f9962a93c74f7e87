#!/bin/sh
# Tests new-signing-key.sh against an emulated cluster. Requires kmu and openssl
# on the PATH. Each scenario gets its own cluster in a temporary directory.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

# Under this name, kmu imitates the newest key_mgmt_util.
ln -s "$(command -v kmu)" key_mgmt_util
export KEY_MGMT_UTIL="$work/key_mgmt_util" HSM_USER=example_user HSM_PASSWORD=example_pwd

echo "- the script exports a valid public key"
export KMU_STATE="$work/good"
"$here/new-signing-key.sh" release public.pem >/dev/null
openssl pkey -pubin -in public.pem -noout

echo "- the private key is not extractable"
kmu singlecmd loginHSM -u CU -s "$HSM_USER" -p "$HSM_PASSWORD" \
    exportPrivateKey -k 7 -w 4 -out private.pem >/dev/null
[ ! -e private.pem ]

echo "- the script detects a full HSM"
export KMU_STATE="$work/full" KMU_FAULTS="$work/faults"
echo 'genECCKeyPair: code 0xac' >faults
if "$here/new-signing-key.sh" release none.pem 2>stderr.log; then exit 1; fi
grep -q 'could not generate the key' stderr.log

echo "- the script detects a failed export"
export KMU_STATE="$work/export"
echo 'exportPubKey: code 0xbc' >faults
if "$here/new-signing-key.sh" release none.pem 2>stderr.log; then exit 1; fi
grep -q 'could not export public key 6' stderr.log
unset KMU_FAULTS

echo "- the runbook session replays"
kmu replay --deny-warnings "$here/runbook.txt"
