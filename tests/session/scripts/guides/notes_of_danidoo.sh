# Follows the GitHub user danidoo's notes on signatures (sign_and_verify). Exports a reference to an
# HSM key as a fake PEM file, then signs with that file through OpenSSL.
sudo /opt/cloudhsm/bin/configure -a 10.0.1.12
/opt/cloudhsm/bin/cloudhsm_mgmt_util /opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg <<END
loginHSM PRECO admin password
changePswd PRECO admin first_pwd
y
logoutHSM
loginHSM CO admin first_pwd
createUser CU user users_pwd
y
quit
END
/opt/cloudhsm/bin/key_mgmt_util singlecmd loginHSM -u CU -s user -p users_pwd genRSAKeyPair -m 2048 -e 65537 -l signing_key
handle=$(/opt/cloudhsm/bin/key_mgmt_util singlecmd loginHSM -u CU -s user -p users_pwd findKey -l signing_key -c 3 |
    grep -A 1 'Handles of matching keys' | tail -n 1 | tr -d '\t')
/opt/cloudhsm/bin/key_mgmt_util singlecmd loginHSM -u CU -s user -p users_pwd getCaviumPrivKey -k "$handle" -out fake_priv.key
export n3fips_password=user:users_pwd
echo "a text" > sign.txt
openssl req -engine cloudhsm -new -x509 -days 365 -subj "/CN=my key/" -sha256 -key fake_priv.key -out cert.pem
openssl dgst -engine cloudhsm -sha256 -sign fake_priv.key -out sign.txt.sha256 sign.txt
openssl x509 -in cert.pem -pubkey -noout > public.pem
openssl dgst -sha256 -verify public.pem -signature sign.txt.sha256 sign.txt
