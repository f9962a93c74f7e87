//! Generates keys, signs and verifies on every curve through the public API.

use binary_curves::{BinaryCurve, Error, Signature};
use rand_core::UnwrapErr;

#[test]
fn generated_key_makes_valid_signatures_on_every_curve() -> Result<(), Error> {
    let mut random = UnwrapErr(getrandom::SysRng);
    for curve in BinaryCurve::ALL {
        let secret = curve.generate_secret(&mut random);
        assert_eq!(secret.len(), curve.scalar_length());
        let public = curve.public_point(&secret)?;
        assert_eq!(public.len(), 1 + 2 * curve.field_length());
        assert_eq!(curve.check_public(&public), Ok(()));

        let signature = curve.sign_prehash(&secret, b"a hash", &mut random)?;
        assert_eq!(curve.verify_prehash(&public, b"a hash", &signature), Ok(()));
        let other = curve.verify_prehash(&public, b"another", &signature);
        assert_eq!(other, Err(Error::Signature));
        let Signature { r, s } = signature;
        assert_eq!((r.len(), s.len()), (secret.len(), secret.len()));

        // Two points share the public key's x coordinate. Decompress both, and check that one is
        // the public key.
        let x = &public[1..=curve.field_length()];
        let points = [2, 3].map(|form| curve.decompress(&[&[form], x].concat()));
        assert!(points.contains(&Ok(public)), "{curve:?}");
    }
    assert_eq!(
        Error::Secret.to_string(),
        "the private key has the wrong length or is out of range"
    );
    Ok(())
}
