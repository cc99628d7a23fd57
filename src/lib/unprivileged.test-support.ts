/** Tests of file permissions need a user other than root, because root ignores permissions. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";

/**
 * Runs JavaScript in `cwd`, with the exports of `module` as globals, and returns its output. If the caller is root, the
 * code runs as `nobody`.
 */
export async function runUnprivileged(module: URL, cwd: string, code: string): Promise<string> {
  const program = `Object.assign(globalThis, await import(${JSON.stringify(module)}));
    if (process.getuid() === 0) process.setuid(65534);
    ${code}`;
  return (await promisify(execFile)(process.execPath, ["--input-type=module", "--eval", program], { cwd }))
    .stdout;
}
