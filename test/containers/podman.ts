/** Podman, with flags that also work inside a sandbox, where there is no systemd and limits cannot be raised. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { findProgram, installMissing } from "../../scripts/debian-tools.ts";

const programs = ["podman", "runc", "debootstrap"];

/** Installs what the tests of containers need. Returns why they cannot run; `false` if they can. */
export function providePodman(): string | false {
  const tools = programs.map((name) => ({
    debianPackage: name,
    isThere: () => findProgram(name) !== undefined,
  }));
  installMissing(tools);
  const canRun = process.getuid?.() === 0 && tools.every(({ isThere }) => isThere());
  return !canRun && `needs root, and: apt-get install ${programs.join(" ")}`;
}

/** Resolves to the standard output. Rejects, with `stdout` and `stderr`, unless the exit code is 0. */
export async function output(
  program: string,
  words: readonly string[],
  options: { readonly cwd?: string; readonly env?: NodeJS.ProcessEnv } = {},
): Promise<string> {
  return (await promisify(execFile)(program, words, { maxBuffer: 2 ** 26, ...options })).stdout;
}

export const podmanFlags = ["--runtime=runc", "--cgroup-manager=cgroupfs"];

/** Resource limits for `podman run` and `podman build`. */
export const limits = ["--ulimit=nofile=4096:4096", "--ulimit=nproc=4096:4096"];

export const podman = (...words: readonly string[]): Promise<string> =>
  output("podman", [...podmanFlags, ...words]);

export const succeeds = (done: Promise<unknown>): Promise<boolean> =>
  done.then(
    () => true,
    () => false,
  );
