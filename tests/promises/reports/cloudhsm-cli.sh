#!/bin/sh
export CLOUDHSM_ROLE=crypto-user CLOUDHSM_PIN=example_user:example_pwd
cloudhsm-cli --version
cloudhsm-cli key list --help
cloudhsm-cli key generate-symmetric aes --label new --key-length-bytes 16 --attributes id=0x6162
cloudhsm-cli key set-attribute --filter attr.label=backup --name encrypt --value false
cloudhsm-cli key share --filter attr.label=backup --username alice --role crypto-user
cloudhsm-cli key delete --filter attr.label=missing
echo 'key delete' | cloudhsm-cli interactive
