/** Runs commands as child processes, and checks whether processes are alive. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { isMarketConfigVariable } from "../../src/lib/command-line/setting.ts";
import { programFolder } from "../../src/lib/module-url.ts";

/**
 * This process's environment without the variables that configure Bazaar, so that a test market cannot connect to a
 * developer's real log store, backup archive or trace collector.
 */
export function environmentWithoutBazaarSettings(): NodeJS.ProcessEnv {
  return Object.fromEntries(
    Object.entries(process.env).filter(
      ([name]) => !isMarketConfigVariable(name) && !name.startsWith("OTEL_"),
    ),
  );
}

/** The path of the `bazaar` command's script, to be run with `process.execPath`. */
export const bazaarScriptPath = fileURLToPath(new URL("bin/bazaar.mjs", programFolder));

/** The timeout for running a `bazaar` subcommand. In a large market, `check --deep` and `rehearse` can take three minutes. */
const commandTimeoutMs = 360_000;

export interface Output {
  stdout: string;
  stderr: string;
}

export interface CommandResult extends Readonly<Output> {
  /** The exit code, or `null` if a signal ended the process. */
  readonly code: number | null;
}

/** Collects a child process's stdout and stderr from now on. The returned object is updated as output arrives. */
export function collectOutput(child: ChildProcess): Output {
  const output = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"] as const) {
    child[name]?.setEncoding("utf8").on("data", (text: string) => {
      output[name] += text;
    });
  }
  return output;
}

/** Resolves when the process has exited and its output has ended. */
export async function waitForExit(child: ChildProcess): Promise<CommandResult> {
  const output = collectOutput(child);
  const [code] = (await once(child, "close")) as [number | null];
  return { code, ...output };
}

/**
 * Runs `bazaar` with these arguments. If it does not exit within `commandTimeoutMs`, it is killed, and the result's
 * `code` is `null`.
 */
export async function bazaar(...words: readonly string[]): Promise<CommandResult> {
  const limit = {
    timeout: commandTimeoutMs,
    killSignal: "SIGKILL",
    env: environmentWithoutBazaarSettings(),
  } as const;
  return await waitForExit(spawn(process.execPath, [bazaarScriptPath, ...words], limit));
}

export const hasExited = ({ exitCode, signalCode }: ChildProcess): boolean =>
  exitCode !== null || signalCode !== null;

/** Sends SIGTERM, and SIGKILL after `graceMs`. Resolves when the process has exited, and its output has ended. */
export async function terminate(child: ChildProcess, graceMs: number): Promise<void> {
  if (hasExited(child)) return;
  const timer = setTimeout(() => child.kill("SIGKILL"), graceMs);
  child.kill("SIGTERM");
  await once(child, "close");
  clearTimeout(timer);
}

/** Whether the system describes its processes in /proc. macOS and some sandboxes do not. */
export const hasProcFiles = existsSync("/proc/self/cmdline");

/** Whether the process exists and has not exited. With /proc, a zombie counts as exited. */
export function isAlive(pid: number): boolean {
  try {
    if (!hasProcFiles) return process.kill(pid, 0);
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    return !stat.startsWith("Z", stat.lastIndexOf(")") + 2);
  } catch {
    return false;
  }
}

/**
 * Whether the command line of process `pid` is known to contain `mark`. Callers use this to make sure that a pid has
 * not been reused by an unrelated process.
 */
export function commandLineIncludes(pid: number, mark: string): boolean {
  try {
    const line = hasProcFiles
      ? readFileSync(`/proc/${pid}/cmdline`, "utf8")
      : execFileSync("ps", ["-ww", "-o", "args=", "-p", `${pid}`], { encoding: "utf8", stdio: "pipe" });
    return line.includes(mark);
  } catch {
    return false;
  }
}
