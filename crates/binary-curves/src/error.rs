//! The crate's error type.

/// The reason why a key or a signature was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The private key has the wrong length, is zero, or is not below the order of the base point.
    #[error("the private key has the wrong length or is out of range")]
    Secret,
    /// The encoded point has the wrong length or prefix byte, e.g. it is compressed where an
    /// uncompressed point is required.
    #[error("the point has the wrong form or length")]
    PointForm,
    /// A coordinate has bits above the degree of the field.
    #[error("a coordinate of the point is not an element of the field")]
    CoordinateTooLarge,
    /// The point does not satisfy the equation of the curve.
    #[error("the point is not on the curve")]
    NotOnCurve,
    /// The point is on the curve, but is not a multiple of the base point.
    #[error("the point is not in the subgroup of the base point")]
    WrongOrder,
    /// The signature isn't valid for this hash and public key.
    #[error("the signature does not verify")]
    Signature,
}
