//! The program `fabkube`. It sets the allocator and the panic hook, and calls `fabkube::cli::main`.

use fabkube_allocator as _;
use std::process::ExitCode;

fn main() -> ExitCode {
    // A panic in any thread ends the program, with the exit code for failures. Rust's own is 101.
    let default_hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        default_hook(panic);
        std::process::exit(2);
    }));

    fabkube::cli::main()
}
