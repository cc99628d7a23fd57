/**
 * Stops a command on a signal. The first request stops it cleanly, a second one at once. One request may arrive as
 * several signals: under npm, Ctrl-C comes from the terminal and again from npm, and a service manager may send
 * SIGTERM and then SIGHUP to every process.
 */
import { statSync } from "node:fs";
import { systemCode } from "../../lib/failure.ts";

/** Signals within this time after the first one belong to the same request. */
const duplicateSignalWindowMs = 1_000;
const shellPollMs = 250;
const directoryPollMs = 1_000;

/** The exit code after a second request to stop: the one that shells use for SIGINT. */
export const forcedStopExitCode = 130;

export interface StopHandlers {
  /** Called on the first request to stop. It should shut down cleanly. */
  stop(): void;
  /** Called if the process is still stopping after `duplicateSignalWindowMs`, when another signal would kill it. */
  onStillStopping?(): void;
  /** Called on the second request to stop. It should exit at once. */
  kill(): void;
}

export function onStopSignals(
  handlers: StopHandlers,
  signals: readonly NodeJS.Signals[] = ["SIGINT", "SIGTERM", "SIGHUP"],
): void {
  let firstAt: number | undefined;
  const signalled = (): void => {
    if (firstAt === undefined) {
      firstAt = performance.now();
      setTimeout(() => handlers.onStillStopping?.(), duplicateSignalWindowMs).unref();
      handlers.stop();
    } else if (performance.now() - firstAt >= duplicateSignalWindowMs) handlers.kill();
  };
  for (const signal of signals) process.on(signal, signalled);
}

/** The errors of a write to a pipe or terminal that was closed at the other end. */
const closedOutputCodes: readonly unknown[] = ["EPIPE", "EIO"];

/**
 * Stop when the terminal or pipe that reads the output is closed: nobody is left to press Ctrl-C. Any other write
 * error, such as a full disk under a log file, only loses the output.
 */
export function onOutputClosed(stop: () => void): void {
  for (const stream of [process.stdout, process.stderr]) {
    stream.removeAllListeners("error");
    stream.on("error", (error) => {
      if (closedOutputCodes.includes(systemCode(error))) stop();
    });
  }
}

/** npx runs this program in a shell. A signal that ends npx ends the shell too, but not every shell forwards it. */
export function onShellExit(stop: () => void): void {
  if (process.env.npm_lifecycle_event !== "npx") return;
  const shell = process.ppid;
  const timer = setInterval(() => {
    if (process.ppid === shell) return;
    clearInterval(timer);
    stop();
  }, shellPollMs).unref();
}

/**
 * `deleted` is called once, when the data directory of a running market is deleted or replaced by another one. The
 * processes keep their open files, so their writes succeed, but the data is lost when they end.
 */
export function onDirectoryDeleted(directory: string, deleted: () => void): void {
  const inode = (): number | undefined => statSync(directory, { throwIfNoEntry: false })?.ino;
  const original = inode();
  const timer = setInterval(() => {
    if (inode() === original) return;
    clearInterval(timer);
    deleted();
  }, directoryPollMs).unref();
}
