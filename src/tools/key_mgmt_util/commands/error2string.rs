//! The `Error2String` command.

use super::prelude::*;

static CODE: Flag<ReturnCode> = Flag::required(
    "-r",
    "<response code>",
    "Response code (-r) is missing.",
    &["Return code: decimal, or hexadecimal with 0x"],
    read_code,
)
.numbers(&[0..=u32::MAX as u64])
.takes("{}: decimal, hexadecimal after 0x, octal after 0");

pub static COMMAND: Command = Command {
    names: &["Error2String"],
    group: Group::Helper,
    needs_login: false,
    summary: &["Converts Error codes to Strings", "save key handle in fake PEM format"],
    purpose: &["Says what a return code means."],
    flags: &[&CODE],
    required: &[&CODE],
    syntax: &["Syntax: Error2String -h -r <response code> "],
    column: 11,
    example: Example::new(&["Error2String -r 0xb3"]),
    ..Command::new(run)
};

fn run(context: &mut Context<'_>, arguments: &Arguments) -> Result<ReturnCode, Usage> {
    context.show(&Reply::ErrorText(arguments.required(&CODE)?));
    Ok(ReturnCode::SUCCESS)
}

/// Parses a 32-bit number in C's notation, or else as hex without a prefix.
fn read_code(word: &str) -> Result<ReturnCode, Rejection> {
    if let Some(number) = read::c_number(word)
        && let Ok(code) = u32::try_from(number)
    {
        return Ok(ReturnCode(code));
    }
    // `from_str_radix` would accept a plus sign.
    if !word.starts_with('+')
        && let Ok(code) = u32::from_str_radix(word, 16)
    {
        return Ok(ReturnCode(code));
    }
    Err(Rejection::error("Response code (-r) is not a number of up to 32 bits."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn response_code_must_be_a_32_bit_number() {
        assert_eq!(read_code("0xdb"), Ok(ReturnCode(0xdb)));
        assert_eq!(read_code("0xffffffff"), Ok(ReturnCode(u32::MAX)));
        assert_eq!((read_code("a5"), read_code("10")), (Ok(ReturnCode(0xa5)), Ok(ReturnCode(10))));
        assert!(read_code("0x1ffffffff").is_err() && read_code("code").is_err());
    }
}
