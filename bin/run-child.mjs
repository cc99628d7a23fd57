import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";

/**
 * Runs a program, and passes on the signals that stop a command. Resolves to its exit code, as a shell reports it.
 * @param {string} program
 * @param {readonly string[]} words
 */
export async function runChild(program, words) {
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => child.kill(signal));
  const child = spawn(program, words, { stdio: "inherit" });
  const [code, signal] = await once(child, "exit");
  return code ?? 128 + constants.signals[signal];
}
