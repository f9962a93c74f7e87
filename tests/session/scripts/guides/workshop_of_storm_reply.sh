# Follows Storm Reply's workshop (stormreply/terraform-aws-cloudhsm). Uses non-interactive commands
# to activate the cluster and create `kmsuser`, the crypto user for a KMS key store. Then signs
# through PKCS#11.
ip_address=10.0.1.12 admin_password=first_pwd kmsuser_password=store_pwd
openssl req -x509 -nodes -days 3652 -newkey rsa:2048 -subj "/O=Example/CN=example.com" -keyout customerCA.key -out customerCA.crt
cp customerCA.crt /opt/cloudhsm/etc/customerCA.crt
sudo /opt/cloudhsm/bin/configure-cli -a ${ip_address}
sudo /opt/cloudhsm/bin/cloudhsm-cli cluster activate --password "${admin_password}"
export CLOUDHSM_ROLE=admin
export CLOUDHSM_PIN="admin:${admin_password}"
/opt/cloudhsm/bin/cloudhsm-cli user create \
  --username kmsuser \
  --role crypto-user \
  --password "${kmsuser_password}"

sudo /opt/cloudhsm/bin/configure-pkcs11 -a ${ip_address}
echo "a text" > text
token="--module /opt/cloudhsm/lib/libcloudhsm_pkcs11.so --login --pin kmsuser:${kmsuser_password}"
pkcs11-tool $token --keypairgen --key-type rsa:2048 --label signer --id 01 --usage-sign --private
pkcs11-tool $token --read-object --type pubkey --id 01 --output-file public.der
pkcs11-tool $token --sign --mechanism SHA256-RSA-PKCS --id 01 --input-file text --output-file signature
openssl dgst -sha256 -verify public.der -keyform DER -signature signature text
