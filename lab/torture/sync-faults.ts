/** Makes fsync fail or hang in a running process, with strace's fault injection. */
import { spawn, spawnSync } from "node:child_process";
import { collectOutput, hasExited, terminate } from "../harness/processes.ts";
import { eventually } from "../harness/wait.ts";

/** Why fsync faults cannot be injected on this machine, or false if they can. */
export const whyCannotInjectSyncFaults: string | false =
  spawnSync("strace", ["--version"]).status === 0 ? false : "needs strace: apt-get install strace";

const syncSyscalls = "fsync,fdatasync";
/** The system calls that sync a replica's log. They include writes, because the log is opened with `O_DSYNC`. */
const syncAndWriteSyscalls = `${syncSyscalls},pwrite64`;
const attachTimeoutMs = 15_000;
const detachTimeoutMs = 2_000;

/** Ends a fault by detaching strace. The traced process continues normally, if it is still running. */
type EndFault = () => Promise<void>;

/** Makes the next fsync that process `pid` calls on one of `paths` fail with EIO. */
export function failSync(pid: number, paths: readonly string[]): Promise<EndFault> {
  const traced = paths.flatMap((path) => ["-P", path]);
  const calls = paths.every((path) => path.endsWith(".wal")) ? syncAndWriteSyscalls : syncSyscalls;
  return attach(pid, calls, "error=EIO:when=1", traced);
}

/** Delays every fsync and every file write of process `pid` by `ms`. */
export const hangSyncs = (pid: number, ms: number): Promise<EndFault> =>
  attach(pid, syncAndWriteSyscalls, `delay_enter=${ms}ms`);

async function attach(pid: number, calls: string, fault: string, flags: string[] = []): Promise<EndFault> {
  const words = ["-f", "-p", `${pid}`, "-e", `trace=${calls}`, ...flags, "-e", `inject=${calls}:${fault}`];
  const tracer = spawn("strace", words, { stdio: ["ignore", "ignore", "pipe"] });
  const output = collectOutput(tracer);
  const isAttached = (): boolean => {
    if (hasExited(tracer)) throw new Error(`strace exited: ${output.stderr}`);
    return output.stderr.includes("attached");
  };
  // Try SIGTERM first, on which strace detaches cleanly. After SIGKILL, the traced process might stay stopped.
  const detach = (): Promise<void> => terminate(tracer, detachTimeoutMs);
  await eventually("strace to be attached", isAttached, attachTimeoutMs).catch(async (error: unknown) => {
    await detach();
    throw error;
  });
  return detach;
}
