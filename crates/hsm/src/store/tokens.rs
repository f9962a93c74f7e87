//! The `tokens` table, which holds quorum tokens.

use super::{Change, Error, View};

/// A quorum token as stored in the `tokens` table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TokenRow {
    /// The row ID. Newer tokens have higher IDs.
    pub id: i64,
    /// The encoded token, as written to the token file.
    pub record: Vec<u8>,
    /// The encrypted list of users who have approved the token.
    pub approvals: Vec<u8>,
}

impl View<'_> {
    /// All tokens, in the order of creation.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn tokens(&self) -> Result<Vec<TokenRow>, Error> {
        let sql = "SELECT id, record, approvals FROM tokens ORDER BY id";

        let mut tokens = Vec::new();
        for row in self.backend.query(sql, &[])? {
            let mut columns = row.into_columns();
            tokens.push(TokenRow {
                id: columns.read()?,
                record: columns.read()?,
                approvals: columns.read()?,
            });
        }
        Ok(tokens)
    }
}

impl Change<'_> {
    /// Inserts a token with the next row ID.
    ///
    /// # Errors
    /// When the state cannot be written.
    pub fn insert_token(&self, record: &[u8], approvals: &[u8]) -> Result<(), Error> {
        let sql = "INSERT INTO tokens (id, record, approvals)
                   SELECT coalesce(max(id), 0) + 1, ?1, ?2 FROM tokens";
        self.backend.execute(sql, &[record.into(), approvals.into()])
    }

    /// Replaces a token's encrypted list of approvers.
    ///
    /// # Errors
    /// When the state cannot be written.
    pub fn set_approvals(&self, id: i64, approvals: &[u8]) -> Result<(), Error> {
        let sql = "UPDATE tokens SET approvals = ?2 WHERE id = ?1";
        self.backend.execute(sql, &[id.into(), approvals.into()])
    }

    /// Deletes the token with row ID `id`, if it exists.
    ///
    /// # Errors
    /// When the state cannot be written.
    pub fn delete_token(&self, id: i64) -> Result<(), Error> {
        self.backend.execute("DELETE FROM tokens WHERE id = ?1", &[id.into()])
    }
}
