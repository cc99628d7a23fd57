/**
 * Tests how a child process handles SIGTERM. Normally it reports the signal to its supervisor. If the supervisor is too
 * old to understand that report, the child stops by itself.
 */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { type TestContext, test } from "node:test";

const hostModuleUrl = new URL("./process-host.ts", import.meta.url).href;
const childScript = `
import { SupervisedProcessHost } from ${JSON.stringify(hostModuleUrl)};
const running = { status: () => ({ rssBytes: 0 }), stop: async () => console.log("stopped in order") };
new SupervisedProcessHost(async () => running);
`;

async function startChild(t: TestContext, words: object): Promise<ChildProcess> {
  const child = spawn(process.execPath, ["--input-type=module", "-e", childScript], {
    stdio: ["ignore", "pipe", "inherit", "ipc"],
  });
  t.after(() => child.kill("SIGKILL"));
  child.send({ kind: "start", config: {}, ...words });
  assert.deepEqual(await once(child, "message"), [{ kind: "ready" }, undefined]);
  return child;
}

test("a process reports SIGTERM to its supervisor, and stops when the supervisor tells it to", async (t) => {
  const child = await startChild(t, { hearsSignals: true });
  child.kill("SIGTERM");
  assert.deepEqual(await once(child, "message"), [{ kind: "told-to-end" }, undefined]);
  child.send({ kind: "stop" });
  assert.deepEqual(await once(child, "exit"), [0, null]);
});

test("a child process shuts down cleanly on SIGTERM even if its supervisor is too old to coordinate the shutdown", async (t) => {
  const child = await startChild(t, {});
  let said = "";
  child.stdout?.on("data", (chunk: Buffer) => {
    said += chunk.toString();
  });
  child.on("message", (message) => assert.fail(`it said ${JSON.stringify(message)}`));
  child.kill("SIGTERM");
  assert.deepEqual(await once(child, "close"), [0, null]);
  assert.equal(said, "stopped in order\n");
});

test("a process ignores messages of an unknown kind from a newer supervisor", async (t) => {
  const child = await startChild(t, {});
  child.send({ kind: "of a later version" });
  child.send({ kind: "ping" });
  assert.deepEqual(await once(child, "message"), [{ kind: "pong" }, undefined]);
});
