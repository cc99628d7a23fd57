/**
 * A directory for the files of a benchmark, and of the database server that runs in it. A shell waits for the end of this
 * process, however it ends, then stops the server and removes the directory.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/**
 * $0 is the directory. Standard input has the ids of the servers, and ends with this process. An exited process has no
 * command line, even if nobody has waited for it.
 */
const guardScript = `
servers=
while read -r pid; do servers="$servers $pid"; done
for pid in $servers; do
  kill -INT "$pid" 2> /dev/null
  while grep -q . "/proc/$pid/cmdline" 2> /dev/null; do sleep 0.1; done
done
rm -rf -- "$0"`;

export class TemporaryDirectory {
  readonly path: string;
  readonly #guard: ChildProcess;

  constructor(name: string) {
    this.path = mkdtempSync(join(tmpdir(), `bazaar-bench-${name}-`));
    // The shell is detached so that Ctrl-C does not kill it.
    this.#guard = spawn("sh", ["-c", guardScript, this.path], {
      stdio: ["pipe", "ignore", "ignore"],
      detached: true,
    });
  }

  /**
   * Registers a server, which must shut down gracefully on SIGINT. If the server exits by itself, this process must
   * exit too.
   */
  addServer(pid: number): void {
    this.#guard.stdin?.write(`${pid}\n`);
  }

  /** Removes the directory. The server that ran in it must have exited. */
  remove(): void {
    this.#guard.kill("SIGKILL");
    rmSync(this.path, { recursive: true, force: true });
  }
}
