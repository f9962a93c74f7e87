# AWS's 2018 guide for Client SDK 3: sets up a cluster, its users, and a web server's key and certificate.
openssl req -new -x509 -nodes -newkey rsa:2048 -days 3652 -subj "/O=Example" -keyout customerCA.key -out customerCA.crt
sudo yum install -y ./cloudhsm-client-latest.el7.x86_64.rpm
sudo cp customerCA.crt /opt/cloudhsm/etc/customerCA.crt
sudo /opt/cloudhsm/bin/configure -a 10.0.1.12

/opt/cloudhsm/bin/cloudhsm_mgmt_util /opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg <<END
enable_e2e
listUsers
loginHSM PRECO admin password
changePswd PRECO admin officer_pwd
y
listUsers
quit
END

sudo service cloudhsm-client stop
sudo /opt/cloudhsm/bin/configure -a 10.0.1.12
sudo service cloudhsm-client start
sudo /opt/cloudhsm/bin/configure -m
/opt/cloudhsm/bin/cloudhsm_mgmt_util /opt/cloudhsm/etc/cloudhsm_mgmt_util.cfg <<END
enable_e2e
loginHSM CO admin officer_pwd
createUser CU web_server server_pwd
y
logoutHSM
quit
END

sudo yum install -y ./cloudhsm-client-dyn-latest.el7.x86_64.rpm
export n3fips_password=web_server:server_pwd
openssl genrsa -engine cloudhsm -out web_server.key 2048
openssl req -engine cloudhsm -new -key web_server.key -subj "/CN=localhost" -out web_server.csr
openssl x509 -engine cloudhsm -req -days 365 -in web_server.csr -signkey web_server.key -out web_server.crt
openssl verify -CAfile web_server.crt web_server.crt
