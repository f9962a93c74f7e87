#!/bin/bash
# A typical entry point for a container with the CloudHSM client. It starts the client, waits until
# it is ready, creates a user, and generates a signing key. Nothing here is specific to kmu: the
# Dockerfile runs `kmu install` instead of installing the vendor's package.
set -eu

export cloudhsm=${CLOUDHSM:-/opt/cloudhsm}
: "${CO_PASSWORD:?set this to the password of admin}" "${CU_PASSWORD:?set this to a password for the new user}"

echo "* Starting the CloudHSM client"
"$cloudhsm/bin/configure" -a "${HSM_IP:?the address of an HSM}"
: > client.log # An earlier run's log already says "Ready".
"$cloudhsm/bin/cloudhsm_client" "$cloudhsm/etc/cloudhsm_client.cfg" > client.log 2>&1 &
client=$!
trap 'kill "$client"' EXIT
until grep -q 'libevmulti_init: Ready !' client.log; do
    kill -0 "$client" # Fails if the client has exited.
    sleep 0.1
done
"$cloudhsm/bin/configure" -m

echo "* Creating the application user"
expect -f - > users.log <<'END' || { cat users.log >&2; exit 1; }
set timeout 20
spawn $env(cloudhsm)/bin/cloudhsm_mgmt_util $env(cloudhsm)/etc/cloudhsm_mgmt_util.cfg
# The colon matters: the caution before each change also says "failed".
expect_before "failed:" { exit 1 }
# By default, expect goes on after a timeout, and exits with 0.
expect_after {
    timeout { exit 1 }
    eof { exit 1 }
}
expect "aws-cloudhsm>"
# With -hpswd, the passwords aren't echoed to the log.
send "loginHSM CO admin -hpswd\r"
expect "password:"
send -- "$env(CO_PASSWORD)\r"
expect "success on server 0"
expect "aws-cloudhsm>"
send "createUser CU application -hpswd\r"
expect "password:"
send -- "$env(CU_PASSWORD)\r"
expect "password:"
send -- "$env(CU_PASSWORD)\r"
expect "Do you want to continue(y/n)?"
send "y\r"
expect "success on server 0"
expect "aws-cloudhsm>"
send "quit\r"
expect eof
END

echo "* Generating a signing key"
PATH=$cloudhsm/bin:$PATH HSM_USER=application HSM_PASSWORD=$CU_PASSWORD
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
hsm genECCKeyPair -i 2 -l signing
handle=$(echo "$output" | sed -n 's/.*public key handle: \([0-9]*\).*/\1/p')
hsm exportPubKey -k "$handle" -out signing.pem
echo "* The public key is in signing.pem"
