//! The program's memory allocator. Each allocation passes through the crate that selects it, and
//! `cargo install` does not optimize the crate of the command line.

/// The mimalloc allocator. Runs take a tenth less time than with the allocator of glibc, which
/// grows its memory by a page at a time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
