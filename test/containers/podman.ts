/** Runs Podman with flags that also work inside a sandbox, which has no systemd and cannot raise resource limits. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { findProgram, installMissingTools } from "../../scripts/debian-tools.ts";

const requiredPrograms = ["podman", "runc", "debootstrap"];

/**
 * Installs the programs that the container tests need. Returns a reason to skip those tests, or `false` if they can
 * run.
 */
export function providePodman(): string | false {
  const tools = requiredPrograms.map((name) => ({
    debianPackage: name,
    isThere: () => findProgram(name) !== undefined,
  }));
  installMissingTools(tools);
  const canRun = process.getuid?.() === 0 && tools.every(({ isThere }) => isThere());
  return !canRun && `needs root, and: apt-get install ${requiredPrograms.join(" ")}`;
}

/**
 * Runs a program, and returns its standard output. If it fails, rejects with an error that has `stdout` and `stderr`.
 */
export async function runForOutput(
  program: string,
  words: readonly string[],
  options: { readonly cwd?: string; readonly env?: NodeJS.ProcessEnv } = {},
): Promise<string> {
  return (await promisify(execFile)(program, words, { maxBuffer: 2 ** 26, ...options })).stdout;
}

export const podmanFlags = ["--runtime=runc", "--cgroup-manager=cgroupfs"];

/** Resource limits for `podman run` and `podman build`. */
export const ulimitFlags = ["--ulimit=nofile=4096:4096", "--ulimit=nproc=4096:4096"];

export const podman = (...words: readonly string[]): Promise<string> =>
  runForOutput("podman", [...podmanFlags, ...words]);

export const succeeds = (done: Promise<unknown>): Promise<boolean> =>
  done.then(
    () => true,
    () => false,
  );
