//! Starts the threads for parallel work. Left to itself, rayon panics if the system refuses one, as
//! under `ulimit -u`, or in a container whose limit of processes is below the number of cores.

use rayon::{ThreadBuilder, ThreadPoolBuildError, ThreadPoolBuilder};
use std::sync::mpsc;
use std::thread;

/// The stack of each thread, which is that of the main thread on Linux and macOS.
const STACK_BYTES: usize = 8 << 20;

/// Starts a thread for each core, or fewer if the system refuses. Call it once, before any stage.
pub fn start_threads() -> Result<(), ThreadPoolBuildError> {
    let wanted = std::env::var("RAYON_NUM_THREADS")
        .ok()
        .and_then(|number| number.parse().ok())
        .filter(|number| *number > 0)
        .unwrap_or_else(|| thread::available_parallelism().map_or(1, usize::from));

    // The global pool can be built only once, so its threads must exist before their number is set.
    let start_idle_thread = |_| {
        let (sender, receiver) = mpsc::channel::<ThreadBuilder>();
        let handle = thread::Builder::new()
            .stack_size(STACK_BYTES)
            .spawn(move || receiver.into_iter().for_each(ThreadBuilder::run));
        Some((sender, handle.ok()?))
    };
    let mut threads: Vec<_> = (0..wanted).map_while(start_idle_thread).collect();
    if threads.len() < wanted {
        // git and the threads of connections count towards the same limit.
        for (sender, handle) in threads.split_off(threads.len() / 2) {
            drop(sender);
            drop(handle.join());
        }
    }

    let pool = ThreadPoolBuilder::new().num_threads(threads.len().max(1));
    if threads.is_empty() {
        return pool.use_current_thread().build_global();
    }
    pool.spawn_handler(|worker| {
        let (sender, _) = &threads[worker.index()];
        sender
            .send(worker)
            .map_err(|_| std::io::ErrorKind::BrokenPipe.into())
    })
    .build_global()
}
