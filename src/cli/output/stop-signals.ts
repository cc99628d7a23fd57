/**
 * Handles the signals that stop a running subcommand. The first stop request, such as Ctrl-C, shuts it down cleanly,
 * and a second one ends it at once. One stop request may arrive as several signals: under npm, Ctrl-C comes from the
 * terminal and again from npm, and a service manager may send SIGTERM and then SIGHUP to every process.
 */
import { closeSync, openSync, statSync } from "node:fs";
import { systemErrorCode } from "../../lib/failure.ts";

/** Signals that arrive within this time after the first one count as the same stop request, not as a second Ctrl-C. */
const duplicateSignalWindowMs = 1_000;
const shellPollMs = 250;
const directoryPollMs = 1_000;

/** The exit code when the user forces a stop with a second Ctrl-C or signal. Shells use the same code for SIGINT. */
export const forcedStopExitCode = 130;

export interface StopHandlers {
  /** Called on the first request to stop. It should shut down cleanly. */
  stop(): void;
  /**
   * Called if shutdown is still in progress after `duplicateSignalWindowMs`. From then on, another signal kills the
   * process.
   */
  onStillStopping?(): void;
  /** If given, it is called for SIGHUP, which is then no request to stop. */
  onHangUp?: (() => void) | undefined;
  /** Called on the second request to stop. It should exit at once, as the default does. */
  kill?(): void;
}

export function onStopSignals(
  handlers: StopHandlers,
  signals: readonly NodeJS.Signals[] = ["SIGINT", "SIGTERM", "SIGHUP"],
): void {
  const { kill = () => process.exit(forcedStopExitCode) } = handlers;
  let firstAt: number | undefined;
  const signalled = (): void => {
    if (firstAt === undefined) {
      firstAt = performance.now();
      setTimeout(() => handlers.onStillStopping?.(), duplicateSignalWindowMs).unref();
      handlers.stop();
    } else if (performance.now() - firstAt >= duplicateSignalWindowMs) kill();
  };
  for (const signal of signals) process.on(signal, (signal === "SIGHUP" && handlers.onHangUp) || signalled);
}

/**
 * Whether this process has a controlling terminal, whose closing would send SIGHUP. The standard streams do not show
 * that, because they may be redirected.
 */
export function hasTerminal(): boolean {
  try {
    closeSync(openSync("/dev/tty", "r"));
    return true;
  } catch {
    return false;
  }
}

/** The errors of a write to a pipe or terminal that was closed at the other end. */
const closedOutputCodes: readonly unknown[] = ["EPIPE", "EIO"];

/**
 * Calls `stop` when the terminal or pipe that reads the output is closed, because nobody is left to press Ctrl-C. Other
 * write errors, such as a full disk under a log file, are ignored, and only lose output.
 */
export function onOutputClosed(stop: () => void): void {
  for (const stream of [process.stdout, process.stderr]) {
    stream.removeAllListeners("error");
    stream.on("error", (error) => {
      if (closedOutputCodes.includes(systemErrorCode(error))) stop();
    });
  }
}

/**
 * Under `npx bazaar`, calls `stop` when the parent shell exits. npx runs this program in a shell. A signal that ends npx also
 * ends that shell, but not every shell forwards the signal to this program.
 */
export function onShellExit(stop: () => void): void {
  // A market that `npx tsx deploy.ts` starts inherits the event too, and must outlive that script. npm may quote the name.
  const { npm_lifecycle_event: event, npm_lifecycle_script: script = "" } = process.env;
  if (event !== "npx" || !/^["']?bazaar["']?( |$)/.test(script)) return;
  const shell = process.ppid;
  const timer = setInterval(() => {
    if (process.ppid === shell) return;
    clearInterval(timer);
    stop();
  }, shellPollMs).unref();
}

/**
 * Calls `deleted` once if the data directory of a running market is moved, deleted or replaced. The market's processes
 * would not notice: writes to their open files still succeed, but deleted data is lost when they exit.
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
