#!/bin/sh
# Tests new-signing-key.sh against an emulated cluster. Requires kmu and openssl
# on the PATH.
set -eu

here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
export HSM_USER=example_user HSM_PASSWORD=example_pwd
set -- "$here/new-signing-key.sh" release public.pem

echo "- the script makes the expected requests and keys"
kmu run --deny-warnings --expect "$here/new-signing-key.report" -- "$@"

echo "- the script exports a valid public key"
openssl pkey -pubin -in public.pem -noout

echo "- the script survives the failure of any request"
kmu sweep --deny-warnings -- "$@"

echo "- the runbook gives the expected output"
kmu test --deny-warnings "$here/runbook.kmu"
