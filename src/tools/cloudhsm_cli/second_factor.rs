//! Multi-factor authentication. The tool writes a token for each HSM, waits while the user signs
//! the tokens with another program, and reads the signatures back.

use std::path::Path;

use super::context::Context;
use super::quorum_file::{RegistrationFile, SignedMessage, parse_token};
use super::response::Failure;

impl Context<'_> {
    /// Writes tokens to a file, waits for the signatures, and returns them.
    pub fn signed_tokens(&mut self, file: &Path) -> Result<Vec<SignedMessage>, Failure> {
        let mut messages = Vec::new();
        for _ in self.connection.node_ids() {
            let (message, _) = self.connection.session().challenge();
            messages.push(message.to_vec());
        }
        self.write_token(file, &RegistrationFile::new(&messages))?;

        let question =
            "Enter signed token file path (press enter if same as the unsigned token file):";
        let (signed_file, content) = self.ask_for_file(question, file)?;
        let signed = parse_token::<RegistrationFile>(&signed_file, &content)?.signed()?;

        // The signed file must hold the challenges that were just generated, so that signatures
        // from an earlier login can't be reused.
        let is_new = signed.iter().map(|token| &token.message).eq(&messages);
        if !is_new || signed.iter().any(|token| token.signature.is_empty()) {
            return Err(Failure::new(
                "Each token of the file must be signed: put the signature of the decoded \
                 \"unsigned\" into \"signed\".",
            ));
        }
        Ok(signed)
    }
}
