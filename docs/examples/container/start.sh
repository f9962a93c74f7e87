#!/bin/bash
# A typical entry point for a container with the CloudHSM client. It starts the client, waits until
# it is ready, creates a user, and generates a signing key. Nothing here is specific to kmu: the
# Dockerfile runs `kmu install` instead of installing the vendor's package.
set -eu

cloudhsm=${CLOUDHSM:-/opt/cloudhsm}

echo "* Starting the CloudHSM client"
"$cloudhsm/bin/configure" -a "${HSM_IP:?the address of an HSM}"
"$cloudhsm/bin/cloudhsm_client" "$cloudhsm/etc/cloudhsm_client.cfg" > client.log 2>&1 &
client=$!
trap 'kill "$client"' EXIT
until grep -q 'libevmulti_init: Ready !' client.log; do sleep 0.1; done
"$cloudhsm/bin/configure" -m

echo "* Creating the application user"
expect > users.log <<END
set timeout 20
spawn $cloudhsm/bin/cloudhsm_mgmt_util $cloudhsm/etc/cloudhsm_mgmt_util.cfg
expect "aws-cloudhsm>"
send "loginHSM CO admin $CO_PASSWORD\r"
expect "success on server 0"
expect "aws-cloudhsm>"
send "createUser CU application $CU_PASSWORD\r"
expect "Do you want to continue(y/n)?"
send "y\r"
expect "success on server 0"
expect "aws-cloudhsm>"
send "quit\r"
expect eof
END

echo "* Generating a signing key"
hsm() {
    "$cloudhsm/bin/key_mgmt_util" singlecmd loginHSM -u CU -s application -p "$CU_PASSWORD" "$@"
}
handle=$(hsm genECCKeyPair -i 2 -l signing | sed -n 's/.*public key handle: \([0-9]*\).*/\1/p')
hsm exportPubKey -k "$handle" -out signing.pem | grep -q 'returned: 0x00'
echo "* The public key is in signing.pem"
