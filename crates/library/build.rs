//! Sets the linker flags for the shared library on Linux.

fn main() {
    if std::env::var("CARGO_CFG_TARGET_OS").is_ok_and(|system| system == "linux") {
        // AWS-LC cleans up when a thread ends. If the program had unloaded the library by then, it
        // would crash.
        println!("cargo::rustc-cdylib-link-arg=-Wl,-z,nodelete");
        // Other PKCS#11 libraries have functions of the same names. The list of functions must lead
        // to this library's own, whatever the program has loaded before.
        println!("cargo::rustc-cdylib-link-arg=-Wl,-Bsymbolic");
    }
}
