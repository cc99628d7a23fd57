/** Makes fsync fail or hang in a running process, with strace's fault injection. */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { hasExited, outputOf } from "../harness/processes.ts";
import { eventually } from "../harness/wait.ts";

/** False if faults can be injected, otherwise the reason. */
export const cannotInjectSyncFaults: string | false =
  spawnSync("strace", ["--version"]).status === 0 ? false : "needs strace: apt-get install strace";

const syncs = "fsync,fdatasync";
/** A replica's log is written with `O_DSYNC`: each write to it is a sync as well. */
const syncsAndWrites = `${syncs},pwrite64`;
const attachedWithinMs = 15_000;
const detachedWithinMs = 2_000;

/** An injected sync fault. It is active from when `fail` or `hang` resolves until `close`. */
export class SyncFaults {
  readonly #tracer: ChildProcess;

  private constructor(tracer: ChildProcess) {
    this.#tracer = tracer;
  }

  /** The next fsync of one of these files by this process fails with EIO. */
  static fail(pid: number, paths: readonly string[]): Promise<SyncFaults> {
    const traced = paths.flatMap((path) => ["-P", path]);
    const calls = paths.every((path) => path.endsWith(".wal")) ? syncsAndWrites : syncs;
    return SyncFaults.#attach(pid, calls, [...traced, "-e", `inject=${calls}:error=EIO:when=1`]);
  }

  /** Every fsync and every write to a file of this process is delayed by this time. */
  static hang(pid: number, ms: number): Promise<SyncFaults> {
    return SyncFaults.#attach(pid, syncsAndWrites, ["-e", `inject=${syncsAndWrites}:delay_enter=${ms}ms`]);
  }

  static async #attach(pid: number, calls: string, how: readonly string[]): Promise<SyncFaults> {
    const tracer = spawn("strace", ["-f", "-p", `${pid}`, "-e", `trace=${calls}`, ...how], {
      stdio: ["ignore", "ignore", "pipe"],
    });
    const faults = new SyncFaults(tracer);
    const output = outputOf(tracer);
    const isAttached = (): boolean => {
      if (hasExited(tracer)) throw new Error(`strace exited: ${output.stderr}`);
      return output.stderr.includes("attached");
    };
    try {
      await eventually("strace to be attached", isAttached, attachedWithinMs);
    } catch (error) {
      await faults.close();
      throw error;
    }
    return faults;
  }

  /** Detach from the process, which continues if it is still running. */
  async close(): Promise<void> {
    if (hasExited(this.#tracer)) return;
    const ended = once(this.#tracer, "exit");
    // On SIGTERM strace detaches from what it traces. After SIGKILL the process might stay stopped.
    this.#tracer.kill("SIGTERM");
    const timer = setTimeout(() => this.#tracer.kill("SIGKILL"), detachedWithinMs);
    await ended;
    clearTimeout(timer);
  }
}
