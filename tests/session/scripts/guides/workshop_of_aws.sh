# Follows AWS's workshop (aws-samples, cloudhsm-base). Exports the admin's credentials, then
# activates the cluster and creates a user, twice, to check that these steps can be repeated.
# Finally, signs through PKCS#11.
cluster_id=cluster-1234567abcd officer=admin officer_password=first_pwd user=crypto user_password=users_pwd
sudo /opt/cloudhsm/bin/configure-cli --cluster-id "$cluster_id"
export CLOUDHSM_ROLE=admin CLOUDHSM_PIN="$officer:$officer_password"

activate_and_create_user() {
    answer=$(sudo -E /opt/cloudhsm/bin/cloudhsm-cli cluster activate --cluster-id "$cluster_id" \
        --password "$officer_password") || true
    case $(echo "$answer" | jq -r .error_code) in
        0) ;;
        *) [ "$(echo "$answer" | jq -r .data)" = "Cluster has already been activated" ] ;;
    esac
    answer=$(sudo -E /opt/cloudhsm/bin/cloudhsm-cli user create --username "$user" \
        --password "$user_password" --role crypto-user) || true
    case $(echo "$answer" | jq -r .data) in
        *'"username": "crypto"'* | *"User already exists"*) ;;
        *) echo "$answer"; exit 1 ;;
    esac
}
activate_and_create_user
activate_and_create_user

/opt/cloudhsm/bin/configure-pkcs11 -a 10.0.1.12
/opt/cloudhsm/bin/configure-pkcs11 --log-type term --log-level debug
echo "a text" > text
token="--module /opt/cloudhsm/lib/libcloudhsm_pkcs11.so --login --pin $user:$user_password"
pkcs11-tool $token --keypairgen --key-type rsa:2048 --label signer --id 01 --usage-sign --private
pkcs11-tool $token --read-object --type pubkey --id 01 --output-file public.der
pkcs11-tool $token --sign --mechanism SHA256-RSA-PKCS --id 01 --input-file text --output-file signature
openssl dgst -sha256 -verify public.der -keyform DER -signature signature text
