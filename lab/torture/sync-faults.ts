/** Makes fsync fail or hang in a running process, with strace's fault injection. */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { collectOutput, hasExited } from "../harness/processes.ts";
import { eventually } from "../harness/wait.ts";

/** Why fsync faults cannot be injected on this machine, or false if they can. */
export const whyCannotInjectSyncFaults: string | false =
  spawnSync("strace", ["--version"]).status === 0 ? false : "needs strace: apt-get install strace";

const syncSyscalls = "fsync,fdatasync";
/** The system calls that sync a replica's log. They include writes, because the log is opened with `O_DSYNC`. */
const syncAndWriteSyscalls = `${syncSyscalls},pwrite64`;
const attachTimeoutMs = 15_000;
const detachTimeoutMs = 2_000;

/**
 * A disk fault that is injected into another process's fsync calls with strace. It starts when `fail` or `hang`
 * resolves, and ends with `close`.
 */
export class SyncFaults {
  readonly #tracer: ChildProcess;

  private constructor(tracer: ChildProcess) {
    this.#tracer = tracer;
  }

  /** Makes the next fsync that process `pid` calls on one of `paths` fail with EIO. */
  static fail(pid: number, paths: readonly string[]): Promise<SyncFaults> {
    const traced = paths.flatMap((path) => ["-P", path]);
    const calls = paths.every((path) => path.endsWith(".wal")) ? syncAndWriteSyscalls : syncSyscalls;
    return SyncFaults.#attach(pid, calls, [...traced, "-e", `inject=${calls}:error=EIO:when=1`]);
  }

  /** Delays every fsync and every file write of process `pid` by `ms`. */
  static hang(pid: number, ms: number): Promise<SyncFaults> {
    return SyncFaults.#attach(pid, syncAndWriteSyscalls, [
      "-e",
      `inject=${syncAndWriteSyscalls}:delay_enter=${ms}ms`,
    ]);
  }

  static async #attach(pid: number, calls: string, how: readonly string[]): Promise<SyncFaults> {
    const tracer = spawn("strace", ["-f", "-p", `${pid}`, "-e", `trace=${calls}`, ...how], {
      stdio: ["ignore", "ignore", "pipe"],
    });
    const faults = new SyncFaults(tracer);
    const output = collectOutput(tracer);
    const isAttached = (): boolean => {
      if (hasExited(tracer)) throw new Error(`strace exited: ${output.stderr}`);
      return output.stderr.includes("attached");
    };
    try {
      await eventually("strace to be attached", isAttached, attachTimeoutMs);
    } catch (error) {
      await faults.close();
      throw error;
    }
    return faults;
  }

  /** Ends the fault by detaching strace. The traced process continues normally, if it is still running. */
  async close(): Promise<void> {
    if (hasExited(this.#tracer)) return;
    const ended = once(this.#tracer, "exit");
    // Try SIGTERM first, on which strace detaches cleanly. After SIGKILL, the traced process might stay stopped.
    this.#tracer.kill("SIGTERM");
    const timer = setTimeout(() => this.#tracer.kill("SIGKILL"), detachTimeoutMs);
    await ended;
    clearTimeout(timer);
  }
}
