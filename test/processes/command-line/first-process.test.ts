/** Tests `bazaar` as the first process of a PID namespace, which gets only the signals that it handles. */
import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { closeSync, constants, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import {
  bazaarScriptPath,
  collectOutput,
  environmentWithoutBazaarSettings,
  hasExited,
} from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import { registerCleanup, temporaryDirectory } from "../market.test-support.ts";

const asFirstProcess = ["--pid", "--kill-child", "--mount-proc"];
const skip =
  spawnSync("unshare", [...asFirstProcess, "true"]).status !== 0 && "needs root, for a PID namespace";
const timeoutMs = 60_000;

function startAsFirstProcess(t: TestContext, cwd: string, words: readonly string[]) {
  const child = spawn("unshare", [...asFirstProcess, process.execPath, bazaarScriptPath, ...words], {
    cwd,
    env: environmentWithoutBazaarSettings(),
  });
  registerCleanup(t, () => child.kill("SIGKILL"));
  const stop = async (signal: NodeJS.Signals): Promise<number | null> => {
    process.kill(
      Number.parseInt(readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, "utf8"), 10),
      signal,
    );
    await eventually("the command to end", () => hasExited(child), timeoutMs);
    return child.exitCode;
  };
  return { output: collectOutput(child), stop };
}

/** Opens a named pipe for writing, which succeeds only once it has a reader. */
function openIfRead(pipe: string): number | undefined {
  try {
    return openSync(pipe, constants.O_WRONLY | constants.O_NONBLOCK);
  } catch {
    return undefined;
  }
}

for (const [words, signal, code] of [
  [["restore", "market.backup"], "SIGINT", 130],
  [["restore", "market.backup"], "SIGTERM", 143],
  [["recover"], "SIGINT", 130],
  [["recover"], "SIGTERM", 143],
  [["export", "orders"], "SIGTERM", 143],
  [["up"], "SIGTERM", 143],
] as const)
  test(`${signal} ends \`${words[0]}\` while it waits for a file`, { skip }, async (t) => {
    const directory = temporaryDirectory(t);
    execFileSync("mkfifo", [join(directory, "pipe")]);
    const { stop } = startAsFirstProcess(t, directory, [...words, "--config", "pipe"]);
    const writer = await eventually(
      "the command to read",
      () => openIfRead(join(directory, "pipe")),
      timeoutMs,
    );
    registerCleanup(t, () => closeSync(writer));
    assert.equal(await stop(signal), code);
  });

test("SIGTERM stops a running market cleanly", { skip }, async (t) => {
  const words = ["up", "--standalone", "--port", `${await choosePort()}`];
  const { output, stop } = startAsFirstProcess(t, temporaryDirectory(t), words);
  await eventually("the market", () => output.stdout.includes("ready in"), timeoutMs);
  assert.equal(await stop("SIGTERM"), 0);
});
