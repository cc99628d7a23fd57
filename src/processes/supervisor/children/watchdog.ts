/**
 * Kills processes that outlive the supervisor.
 *
 * A process exits by itself when the IPC channel to its supervisor closes, but a paused one (SIGSTOP) cannot. The
 * watchdog is a small shell script in its own session that reads the process ids from a pipe. The pipe closes when
 * the supervisor ends in any way, and the script then kills the remaining processes. The system may have reused an id
 * in the meantime, so the script kills only processes with the random token of this run on their command line.
 */
import { type ChildProcess, spawn } from "node:child_process";

const watchdogScript = `
trap '' INT TERM HUP QUIT
pids=
while read -r line; do pids=$line; done
for pid in $pids; do
  if [ -r "/proc/$pid/cmdline" ]; then command=$(tr '\\0' ' ' < "/proc/$pid/cmdline")
  else command=$(ps -o args= -p "$pid" 2>/dev/null)
  fi
  case $command in *"$1"*) kill -KILL "$pid" 2>/dev/null ;; esac
done
exit 0
`;

const restartDelayMs = 200;
const closeTimeoutMs = 1_000;

export class Watchdog {
  readonly #runId: string;
  #shell: ChildProcess | undefined;
  #pids: readonly number[] = [];
  #closed = false;

  /** `run` is the random id that appears on the command line of every process that this supervisor starts. */
  constructor(run: string) {
    this.#runId = run;
    this.#start();
  }

  /** Set the ids of the running processes. Call this at every change. */
  watch(pids: readonly number[]): void {
    this.#pids = pids;
    this.#sendPids();
  }

  /** Kill the remaining processes now. Resolves when that is done. */
  async close(): Promise<void> {
    this.#closed = true;
    const shell = this.#shell;
    if (shell === undefined) return;
    // Kill the watchdog's shell if it does not exit in time: it may have been paused by SIGSTOP.
    using _killTimer = setTimeout(() => shell.kill("SIGKILL"), closeTimeoutMs);
    shell.ref();
    shell.stdin?.end();
    await new Promise((resolve) => shell.once("close", resolve));
  }

  #sendPids(): void {
    this.#shell?.stdin?.write(`${this.#pids.join(" ")}\n`);
  }

  #start(): void {
    if (this.#closed) return;
    const shell = spawn("/bin/sh", ["-c", watchdogScript, "bazaar-watchdog", this.#runId], {
      stdio: ["pipe", "ignore", "ignore"],
      detached: true,
    });
    this.#shell = shell;
    // Errors can be ignored: if the shell dies, the "close" handler starts a new one and sends it the current pids.
    shell.stdin.on("error", () => undefined);
    shell.on("error", () => undefined);
    shell.once("close", () => {
      this.#shell = undefined;
      if (!this.#closed) setTimeout(() => this.#start(), restartDelayMs).unref();
    });
    shell.unref();
    this.#sendPids();
  }
}
