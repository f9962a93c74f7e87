#!/bin/bash
out=$(key_mgmt_util singlecmd loginHSM -u CU -s example_user -p example_pwd genRSAKeyPair -m 2048 -e 65537 -l perl)
echo "$out" | grep -oP 'public key handle: \K\d+'
echo "$out" | grep -oP '(?<=private key handle: )[0-9]+'
echo "$out" | grep -oP 'public key handle: (\d+) +private key handle: \K\d+'
