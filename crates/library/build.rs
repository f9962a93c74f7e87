//! Sets the linker flags for the shared library on Linux.

fn main() {
    if std::env::var("CARGO_CFG_TARGET_OS").is_ok_and(|system| system == "linux") {
        // AWS-LC runs a destructor when a thread exits, which would crash if the program had
        // unloaded the library by then.
        println!("cargo::rustc-cdylib-link-arg=-Wl,-z,nodelete");
        // Other PKCS#11 libraries export the same symbols. The function list must point to this
        // library's functions, even if the program loaded another one first.
        println!("cargo::rustc-cdylib-link-arg=-Wl,-Bsymbolic");
    }
}
