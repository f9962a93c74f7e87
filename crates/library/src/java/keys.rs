//! Handlers that find, generate, import, export, modify and delete keys.

use kmu_client::{Client, curve_of, curve_oid, is_withheld, strip_leading_zeros};
use kmu_hsm::attribute::Attribute;
use kmu_hsm::crypto::asymmetric::{Algorithm, PrivateKey, PublicKey};
use kmu_hsm::crypto::ml_dsa::PARAMETER_SETS;
use kmu_hsm::fault::Operation;
use kmu_hsm::key::{Class, Key, KeyType, ML_DSA};
use kmu_hsm::names::{Handle, Label};
use kmu_hsm::return_code::ReturnCode;
use kmu_hsm::{Admitted, FindKey, KeyMaterial, KeyTemplate, PairKind};

use super::clusters::{OpenCluster, read_client, request};
use super::error::{Error, ErrorKind, Result};
use super::template::{AttributeList, EC_PARAMS, EC_POINT, PARAMETER_SET, VALUE, size};
use super::wire::{Decoder, Encoder, malformed};

/// The default public exponent for a new RSA key, 65537.
const DEFAULT_EXPONENT: &[u8] = &[1, 0, 1];

/// Decodes a key type from its number in the wire format.
fn decode_key_type(number: u8) -> Result<KeyType> {
    let number = if number == ML_DSA { KeyType::Dsa.number() } else { number };
    KeyType::from_number(number).ok_or_else(malformed)
}

/// Serializes a key's properties for Java. For a public key, this includes the exported key itself.
fn write_properties(
    client: &OpenCluster,
    admitted: &Admitted<'_>,
    key: &Key,
    output: &mut Encoder,
) -> Result<()> {
    let encoded = match key.class {
        Class::Public => admitted.export_public_key(key.handle).into_result()?,
        _ => Vec::new(),
    };

    output.handle(key.handle);
    output.byte(key.class.number());
    output.byte(key.type_number());
    output.flag(key.token);
    output.bytes(key.label.as_str().as_bytes());
    output.number(size(key));
    output.bytes(&key.modulus);
    output.bytes(&key.public_exponent);
    output.bytes(&curve_of(key).map(curve_oid).unwrap_or_default());
    output.bytes(&encoded);
    output.flag(client.behaviour.extracts_keys && key.can_leave_in_clear());
    output.number(key.booleans.to_bits());
    output.number(client.generation);
    Ok(())
}

/// Looks up a key by its handle, typically one that was just created, and writes its properties to
/// `output`.
pub fn write_by_handle(
    client: &OpenCluster,
    admitted: &Admitted<'_>,
    handle: Handle,
    output: &mut Encoder,
) -> Result<()> {
    let key = admitted.describe_key(handle).into_result()?;
    write_properties(client, admitted, &key, output)
}

/// Runs a key search or lookup, which injected faults can target as `KeyStore`. For Client SDK 5, a
/// "not logged in" error becomes a lost-connection error, as in the real provider.
fn search<T>(client: &Client, run: impl FnOnce(&mut Admitted<'_>) -> Result<T>) -> Result<T> {
    let result = client.send(request("KeyStore", Operation::Find), run);
    result.map_err(|error| error.for_search(client.sdk()))
}

/// Responds with the properties of every key that matches the requested attributes.
pub fn find(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let attributes = AttributeList::read(input)?;
    let filter = search_filter(&attributes);

    search(&client, |admitted| {
        // The filter covers only some attributes, so compare each result with all of them.
        let mut keys = Vec::new();
        for key in admitted.describe_keys(&filter).into_result()? {
            if attributes.matches(&key)? {
                keys.push(key);
            }
        }

        output.length(keys.len());
        for key in &keys {
            write_properties(&client, admitted, key, output)?;
        }
        Ok(())
    })
}

/// Builds a filter from the attributes that the cluster can search by.
fn search_filter(attributes: &AttributeList<'_>) -> FindKey {
    let label = attributes.get(Attribute::Label.number());
    // The cluster stores an EC key's point as its modulus.
    let modulus = match attributes.get(Attribute::Modulus.number()) {
        Some(modulus) => Some(strip_leading_zeros(modulus)),
        None => attributes.get(EC_POINT),
    };
    FindKey {
        class: attributes.byte(Attribute::Class).map(u32::from),
        key_type: attributes.byte(Attribute::KeyType).map(u32::from),
        // A session key is one whose TOKEN attribute is false.
        session: attributes.byte(Attribute::Token).map(|token| token == 0),
        label: label.map(|label| String::from_utf8_lossy(label).into_owned()),
        id: attributes.get(Attribute::Id.number()).map(<[u8]>::to_vec),
        modulus: modulus.map(<[u8]>::to_vec),
        ..FindKey::default()
    }
}

/// Lists the labels of all keys that the user can see.
pub fn list_labels(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let labels = search(&client, |admitted| Ok(admitted.find_labels().into_result()?))?;
    output.length(labels.len());
    for label in labels {
        output.bytes(label.as_bytes());
    }
    Ok(())
}

/// Turns an expected error into an empty response, which Java maps to null or false. `is_expected`
/// selects the return codes that this applies to.
///
/// The error is kept if the request's "optional" flag isn't set, or if the error ended the session.
fn allow_absence(
    input: &mut Decoder<'_>,
    is_expected: fn(ReturnCode) -> bool,
    result: Result<()>,
) -> Result<()> {
    // The flag may be missing from the request, which means that the key is required.
    let is_optional = input.flag().unwrap_or(false);
    let Err(error) = result else { return Ok(()) };

    let is_absence = error.code.is_some_and(is_expected) && !error.ends_session;
    if is_optional && is_absence { Ok(()) } else { Err(error) }
}

/// Responds with the properties of one key, identified by its handle.
pub fn describe(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let handle = input.handle()?;
    let described = search(&client, |admitted| write_by_handle(&client, admitted, handle, output));
    allow_absence(input, |code| code == ReturnCode::INVALID_HANDLE, described)
}

/// Checks that a key's attributes permit the requested use, and that it passes the key availability
/// check.
pub fn check(input: &mut Decoder<'_>, _: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let handle = input.handle()?;
    let ability = Attribute::from_number(input.number()?).ok_or_else(malformed)?;

    client.with(|session| {
        let answer = session.begin_without_fault().describe_key(handle);
        let status = answer.status.clone();
        let key = answer.into_result()?;
        client.check_availability(key.token, &status)?;

        if !key.booleans.has(ability) {
            let name = ability.name().trim_start_matches("OBJ_ATTR_");
            return Err(Error::new(
                ErrorKind::Usage,
                format!("the key's {name} attribute is false"),
            ));
        }
        Ok(())
    })
}

/// Generates an RSA, EC or ML-DSA key pair. Responds with the public key, then the private key.
pub fn generate_pair(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let key_type = decode_key_type(input.byte()?)?;
    let public_attributes = AttributeList::read(input)?;
    let private_attributes = AttributeList::read(input)?;

    public_attributes.check_new()?;
    private_attributes.check_new()?;
    let kind = pair_kind(&client, key_type, &public_attributes)?;
    let public_template = public_attributes.template(&client, Class::Public, key_type)?;
    let private_template = private_attributes.template(&client, Class::Private, key_type)?;

    client.update(request("KeyPairGenerator", Operation::Create), |admitted| {
        let pair =
            admitted.generate_key_pair(kind, &public_template, &private_template).into_result()?;
        write_by_handle(&client, admitted, pair.public, output)?;
        write_by_handle(&client, admitted, pair.private, output)
    })
}

/// Reads a new key pair's size, curve or parameter set from the public key's attributes.
fn pair_kind(client: &Client, key_type: KeyType, public: &AttributeList<'_>) -> Result<PairKind> {
    match key_type {
        KeyType::Rsa => {
            let bits = public
                .number(Attribute::ModulusBits)
                .ok_or_else(|| Error::incomplete("MODULUS_BITS"))?;
            let exponent = public.get(Attribute::PublicExponent.number());
            Ok(client.rsa_pair(bits, exponent.unwrap_or(DEFAULT_EXPONENT))?)
        }
        KeyType::Ec => {
            let oid = public.required(EC_PARAMS, "EC_PARAMS")?;
            Ok(PairKind::Ec(client.curve(oid)?))
        }
        // Java's only other kind of key pair is ML-DSA.
        _ => {
            let value = public.required(PARAMETER_SET, "MLDSA_ALGORITHM")?;
            let index = *value.first().ok_or_else(malformed)?;
            let parameter_set = PARAMETER_SETS.get(usize::from(index)).ok_or_else(malformed)?;
            Ok(PairKind::MlDsa(*parameter_set))
        }
    }
}

/// Generates a secret key and responds with its properties.
pub fn generate(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let key_type = decode_key_type(input.byte()?)?;
    let attributes = AttributeList::read(input)?;

    attributes.check_new()?;
    let requested_length = secret_length(&client, &attributes, key_type)?;
    let length = client.generated_length(key_type, requested_length)?;
    let template = attributes.template(&client, Class::Secret, key_type)?;

    client.update(request("KeyGenerator", Operation::Create), |admitted| {
        let handle = admitted.generate_key(key_type, length, &template).into_result()?;
        write_by_handle(&client, admitted, handle, output)
    })
}

/// Checks that the client can generate keys of this type and size in bits, without contacting the
/// HSMs.
pub fn check_size(input: &mut Decoder<'_>, _: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let key_type = decode_key_type(input.byte()?)?;
    let bits = input.number()?;

    // `rsa_pair` and `generated_length` are called only for their validation.
    match key_type {
        KeyType::Rsa => {
            client.rsa_pair(bits, DEFAULT_EXPONENT)?;
        }
        KeyType::Des3 => {
            if !matches!(bits, 168 | 192) {
                return Err(Error::other("a Triple DES key must be 168 or 192 bits"));
            }
        }
        _ => {
            if !bits.is_multiple_of(8) {
                return Err(Error::other("the size must be a multiple of 8"));
            }
            client.generated_length(key_type, bits / 8)?;
        }
    }
    Ok(())
}

/// Returns a new secret key's length in bytes, converted from the bit size that Java sends. For
/// Triple DES, it is always 24.
pub fn secret_length(
    client: &Client,
    attributes: &AttributeList<'_>,
    key_type: KeyType,
) -> Result<u32> {
    let length = match attributes.number(Attribute::ValueLength) {
        None if key_type != KeyType::Des3 => return Err(Error::incomplete("SIZE")),
        Some(bits) if bits.is_multiple_of(8) => bits / 8,
        // The client rejects a length of 0 with the valid sizes, or ignores it for Triple DES.
        _ => 0,
    };
    Ok(client.secret_length(key_type, length)?)
}

/// Imports a key from its encoding, or from the components in its attributes.
pub fn import(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let class = Class::from_number(input.byte()?).ok_or_else(malformed)?;
    let key_type = decode_key_type(input.byte()?)?;
    let encoded = input.bytes()?;
    let attributes = AttributeList::read(input)?;

    if class == Class::Secret {
        check_declared_size(&attributes, encoded)?;
    }

    let material = if encoded.is_empty() {
        client.key_from((class, key_type), |number| attributes.get(number))?
    } else {
        decode_key(&client, class, key_type, encoded)?
    };
    let template = attributes.template(&client, class, key_type)?;
    let service = if class == Class::Secret { "SecretKeyFactory" } else { "KeyFactory" };

    client.update(request(service, Operation::Create), |admitted| {
        let handle = admitted.create_object(material, &template).into_result()?;
        write_by_handle(&client, admitted, handle, output)
    })
}

/// Checks that an imported secret key is as long as its SIZE attribute says, if it has one.
fn check_declared_size(attributes: &AttributeList<'_>, encoded: &[u8]) -> Result<()> {
    let Some(declared_bits) = attributes.number(Attribute::ValueLength) else { return Ok(()) };

    // The key may be passed in `encoded` or in the VALUE attribute, leaving the other empty.
    let value = attributes.get(VALUE).unwrap_or_default();
    let key_length = encoded.len().max(value.len());
    if declared_bits as usize != 8 * key_length {
        return Err(Error::other("SIZE doesn't match the length of the key"));
    }
    Ok(())
}

/// Parses and validates a DER-encoded public or private key, or the raw bytes of a secret key.
fn decode_key(
    client: &Client,
    class: Class,
    key_type: KeyType,
    encoded: &[u8],
) -> Result<KeyMaterial> {
    match class {
        Class::Public => {
            let key = PublicKey::from_der(encoded)?;
            check_algorithm(client, &key, key_type)?;
            client.check_public(&key)?;
            Ok(KeyMaterial::Public(key))
        }
        Class::Private => {
            let key = PrivateKey::from_der(encoded)?;
            check_algorithm(client, &key.public, key_type)?;
            Ok(KeyMaterial::Private(key.der))
        }
        Class::Secret => Ok(KeyMaterial::Secret(key_type, encoded.to_vec().into())),
    }
}

/// Checks that an encoded key is an RSA or EC key of the requested type and, for EC, has a
/// supported curve.
fn check_algorithm(client: &Client, key: &PublicKey, key_type: KeyType) -> Result<()> {
    if let Some(curve) = key.curve() {
        client.check_curve(curve)?;
    }

    let is_same = match key.algorithm {
        Algorithm::Rsa => key_type == KeyType::Rsa,
        Algorithm::Ec => key_type == KeyType::Ec,
        _ => false,
    };
    if is_same { Ok(()) } else { Err(Error::other("the key is for a different algorithm")) }
}

/// A template with the key's current attributes, as the starting point for an edit.
fn current_template(key: &Key) -> KeyTemplate {
    let mut template = KeyTemplate::new(key.booleans);
    template.label = key.label.clone();
    template.id = key.id.clone();
    template.token = key.token;
    template.modifiable = key.is_modifiable();
    template
}

/// Changes a key's label and leaves its other attributes unchanged.
pub fn label(input: &mut Decoder<'_>, _: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let handle = input.handle()?;
    let label = Label::new(input.text()?).map_err(|_| Error::other("the label is too long"))?;

    client.update(request("KeyStore", Operation::Set), |admitted| {
        admitted.edit_key_with(handle, |key| {
            let mut template = current_template(key);
            template.label = label.clone();
            Ok::<_, Error>(template)
        })
    })
}

/// Converts a session key to a token key. If the request asks for a unique label, fails when the
/// user can already see a token key with that label.
pub fn persist(input: &mut Decoder<'_>, _: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let handle = input.handle()?;
    let needs_unique_label = input.flag()?;

    client.update(request("KeyStore", Operation::Create), |admitted| {
        let answer = if needs_unique_label {
            // This is `set_token` with a check that no other token key has the label.
            admitted.keep_as_only(handle)
        } else {
            admitted.set_token(handle, true)
        };
        Ok(answer.into_result()?)
    })
}

/// Exports a secret or private key in plaintext, if the configuration allows it. The response has
/// two fields: the encoded key, and the bare private scalar, which is empty unless it is an EC key.
pub fn extract(input: &mut Decoder<'_>, output: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let handle = input.handle()?;
    if !client.behaviour.extracts_keys {
        return Err(Error::other(
            "keys can't leave the HSM in plaintext: allow it with configure-jce \
             --enable-clear-key-extraction-in-software",
        ));
    }

    let extracted = client.send(request("KeyStore", Operation::Use), |admitted| {
        let key = admitted.extract_key(handle).into_result()?;
        let ec_scalar = PrivateKey::scalar(&key).map(|(_curve, scalar)| scalar);
        output.bytes(&key);
        output.bytes(&ec_scalar.unwrap_or_default());
        Ok(())
    });

    // If the request is optional, a missing or unextractable key gives an empty response.
    allow_absence(input, |code| code == ReturnCode::INVALID_HANDLE || is_withheld(code), extracted)
}

/// Deletes the key with the requested handle from the cluster.
pub fn delete(input: &mut Decoder<'_>, _: &mut Encoder) -> Result<()> {
    let client = read_client(input)?;
    let handle = input.handle()?;

    client.update(request("KeyStore", Operation::Delete), |admitted| {
        Ok(admitted.delete_key(handle).into_result()?)
    })
}
