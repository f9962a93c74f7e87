# AWS's 2026 guide for Client SDK 5: sets up a cluster, its users, and a web server's key and certificate.
openssl req -new -x509 -nodes -newkey rsa:2048 -days 3652 -subj "/O=Example" -keyout customerCA.key -out customerCA.crt
sudo yum install -y ./cloudhsm-cli-latest.amzn2023.x86_64.rpm
sudo cp customerCA.crt /opt/cloudhsm/etc/customerCA.crt
sudo /opt/cloudhsm/bin/configure-cli -a 10.0.1.12

# In the guide, the user types these commands. Use expect, because the password prompts need a
# terminal.
expect <<'END'
set timeout 60
proc type {line} { expect "aws-cloudhsm > "; send "$line\r" }
proc answer {question password} { expect $question; send "$password\r" }
spawn /opt/cloudhsm/bin/cloudhsm-cli interactive
type "user list"
type "cluster activate"
answer "Enter password:" officer_pwd
answer "Confirm password:" officer_pwd
type "user list"
type "quit"
expect eof
spawn /opt/cloudhsm/bin/cloudhsm-cli interactive
type "login --username admin --role admin"
answer "Enter password:" officer_pwd
type "user create --username web_server --role crypto-user"
answer "Enter password:" server_pwd
answer "Confirm password:" server_pwd
type "logout"
type "quit"
expect eof
END

sudo yum install -y ./cloudhsm-dyn-latest.amzn2023.x86_64.rpm
sudo /opt/cloudhsm/bin/configure-dyn --hsm-ca-cert /opt/cloudhsm/etc/customerCA.crt
sudo /opt/cloudhsm/bin/configure-dyn -a 10.0.1.12
export CLOUDHSM_PIN=web_server:server_pwd
openssl engine -t cloudhsm
/opt/cloudhsm/bin/cloudhsm-cli interactive <<'END'
login --username web_server --role crypto-user --password server_pwd
key generate-asymmetric-pair rsa \
--public-exponent 65537 \
--modulus-size-bits 2048 \
--public-label tls_rsa_pub \
--private-label tls_rsa_private \
--private-attributes sign=true
key generate-file --encoding reference-pem --path web_server.key --filter attr.label=tls_rsa_private
quit
END
openssl req -engine cloudhsm -new -key web_server.key -subj "/CN=localhost" -out web_server.csr
openssl x509 -engine cloudhsm -req -days 365 -in web_server.csr -signkey web_server.key -out web_server.crt
openssl verify -CAfile web_server.crt web_server.crt
