/**
 * A temporary directory for a benchmark's files and database server. A separate shell process waits until this process
 * exits, even by a crash or SIGKILL. It then stops the database server, and removes the directory.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/**
 * The clean-up script. $0 is the directory. It reads the servers' pids from standard input, which closes when this
 * process exits. A server has exited once its /proc/PID/cmdline is empty, which is true even of a zombie.
 */
const cleanupScript = `
servers=
while read -r pid; do servers="$servers $pid"; done
for pid in $servers; do
  kill -INT "$pid" 2> /dev/null
  while grep -q . "/proc/$pid/cmdline" 2> /dev/null; do sleep 0.1; done
done
rm -rf -- "$0"`;

export class TemporaryDirectory {
  readonly path: string;
  readonly #cleanupShell: ChildProcess;

  constructor(name: string) {
    this.path = mkdtempSync(join(tmpdir(), `bazaar-bench-${name}-`));
    // The shell is detached so that Ctrl-C does not kill it.
    this.#cleanupShell = spawn("sh", ["-c", cleanupScript, this.path], {
      stdio: ["pipe", "ignore", "ignore"],
      detached: true,
    });
  }

  /**
   * Registers a server that runs in this directory. When this process exits, a background shell stops the server with
   * SIGINT before it removes the directory. The server must shut down gracefully on that signal. If the server exits by
   * itself, this process must exit too.
   */
  addServer(pid: number): void {
    this.#cleanupShell.stdin?.write(`${pid}\n`);
  }

  /** Removes the directory. The server that ran in it must have exited. */
  remove(): void {
    this.#cleanupShell.kill("SIGKILL");
    rmSync(this.path, { recursive: true, force: true });
  }
}
