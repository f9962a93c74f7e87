#!/bin/sh
hsm() { key_mgmt_util singlecmd loginHSM -u CU -s example_user -p example_pwd "$@"; }
hsm genECCKeyPair -i 15 -l v2 -id 'clé 2' -u 4
hsm sign -f keys.txt -k 7 -m 17 -out signature
hsm verify -f keys.txt -k 6 -m 17 -s signature
hsm sign -f keys.txt -k 10 -m 17 -out another
hsm genSymKey -l incomplete
hsm genSymKey -t 31 -s 32 -l late -min_srv 3 -timeout 2
hsm deleteKey -k 7
hsm deleteKey -k 7
key_mgmt_util --help
KMU_USER=bob KMU_PASSWORD=example_pwd key_mgmt_util singlecmd listUsers
printf '%s\n' listUsers listUsers "findKey -l 'a b'" mistake quit | key_mgmt_util
