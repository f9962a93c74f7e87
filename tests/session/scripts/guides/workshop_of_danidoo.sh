# Follows the workshop at github.com/danidoo/cloudhsm-workshop. Activates the cluster and creates a
# user in the same session, then generates a web server's key and certificate as that user.
openssl req -new -x509 -nodes -newkey rsa:2048 -days 3652 -subj "/O=Example" -keyout customerCA.key -out customerCA.crt
sudo cp customerCA.crt /opt/cloudhsm/etc/customerCA.crt
echo '#!/bin/sh' >> cloudhsm_mgmt_util.sh
echo '/opt/cloudhsm/bin/cloudhsm_mgmt_util /opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg' >> cloudhsm_mgmt_util.sh
chmod +x cloudhsm_mgmt_util.sh
ln -s /opt/cloudhsm/bin/key_mgmt_util key_mgmt_util
sudo /opt/cloudhsm/bin/configure -a 10.0.1.12
./cloudhsm_mgmt_util.sh <<END
listUsers
loginHSM PRECO admin password
changePswd PRECO admin first_pwd
y
listUsers
createUser CU user1 users_pwd
y
quit
END

sudo systemctl start cloudhsm-client
./key_mgmt_util <<END
loginHSM -u CU -s user1 -p users_pwd
genSymKey -t 31 -s 32 -l aes256
genRSAKeyPair -m 2048 -e 65541 -l rsa_test
exit
END

export n3fips_password=user1:users_pwd
openssl genrsa -engine cloudhsm -out fake_pem.key 2048
openssl req -engine cloudhsm -new -key fake_pem.key -subj "/CN=localhost" -out webserver.csr
openssl x509 -engine cloudhsm -req -days 365 -in webserver.csr -signkey fake_pem.key -out webserver.crt
openssl verify -CAfile webserver.crt webserver.crt
