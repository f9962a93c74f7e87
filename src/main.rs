//! The `kmu` binary: parses the command line and dispatches to a tool or a subcommand.

#![forbid(unsafe_code)]

use std::alloc::System;
use std::io;
use std::process::ExitCode;
use std::sync::Arc;

use kmu::cli::exit::Exit;
use kmu::cli::{Cli, TopCommand, actions};
use kmu::shell::{StandardOutput, signals};
use kmu::{installation, run};
// Linking mimalloc replaces musl's `malloc`, which maps and unmaps memory for almost every command.
#[cfg(target_env = "musl")]
use libmimalloc_sys as _;
use zeroizing_alloc::ZeroAlloc;

/// Zeroes memory when it is freed, because not every cryptography crate does that for keys.
#[global_allocator]
static ALLOCATOR: ZeroAlloc<System> = ZeroAlloc(System);

fn main() -> ExitCode {
    // Catch SIGXFSZ, so that exceeding the file size limit is a write error instead of a crash.
    // Failing to install either handler isn't fatal: the signal just keeps its default action.
    let _ = signal_hook::flag::register(signal_hook::consts::SIGXFSZ, Arc::default());
    let _ = signals::install_handlers();
    // `watch` lets the process ID be cached, which is safe because kmu never forks without `exec`.
    kmu_hsm::forks::watch();

    // Under the name of a helper program, such as `configure` or `sudo`, kmu has none of its
    // options.
    let arguments: Vec<_> = std::env::args_os().collect();
    if let Some(status) = installation::run_as_named(&arguments) {
        return status;
    }
    if let Some(status) = run::sudo::run_as_named(&arguments) {
        return status;
    }

    let cli = Cli::from_process(arguments);
    if cli.strict {
        StandardOutput::fail_when_closed();
    }

    let exit = dispatch(&cli).unwrap_or_else(|error| {
        actions::fail(&cli, &error);
        Exit::IoError
    });
    ExitCode::from(exit.status())
}

fn dispatch(cli: &Cli) -> io::Result<Exit> {
    if cli.versions && !cli.has_misplaced_version_flag() {
        return actions::versions();
    }
    if let Some(exit) = actions::check_options(cli)? {
        return Ok(exit);
    }

    match &cli.command {
        Some(TopCommand::Record { check: true, file, .. }) => actions::check_recording(cli, file),
        None | Some(TopCommand::Record { .. }) => actions::tool(cli),
        Some(TopCommand::Cluster { action }) => actions::cluster(cli, action),
        Some(TopCommand::Replay { recordings, options }) => {
            actions::replay(cli, recordings, options)
        }
        Some(TopCommand::Test(options)) => actions::test(cli, options),
        Some(TopCommand::Run(options)) => Ok(actions::run(cli, options)),
        Some(TopCommand::Sweep(options)) => Ok(actions::sweep(cli, options)),
        Some(TopCommand::Translate { file }) => actions::translate(cli, file),
        Some(TopCommand::Install { remove: true, vendor, root, .. }) => {
            actions::report(cli, installation::remove(*vendor, root))
        }
        Some(TopCommand::Install { remove: false, vendor, client, root }) => {
            actions::report(cli, installation::install(*vendor, *client, root))
        }
        Some(TopCommand::Library) => actions::library(cli),
        Some(TopCommand::Man) => actions::man(),
        Some(TopCommand::Completions { shell }) => actions::completions(*shell),
    }
}
