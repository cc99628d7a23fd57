/** Tests how a child process handles SIGTERM, and messages that it does not know. */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { type TestContext, test } from "node:test";

const hostModuleUrl = new URL("./process-host.ts", import.meta.url).href;
const childScript = `
import { SupervisedProcessHost } from ${JSON.stringify(hostModuleUrl)};
const running = { status: () => ({ rssBytes: 0 }), stop: async () => {} };
new SupervisedProcessHost(async () => running);
`;

async function startChild(t: TestContext): Promise<ChildProcess> {
  const child = spawn(process.execPath, ["--input-type=module", "-e", childScript], {
    stdio: ["ignore", "pipe", "inherit", "ipc"],
  });
  t.after(() => child.kill("SIGKILL"));
  child.send({ kind: "start", config: {} });
  assert.deepEqual(await once(child, "message"), [{ kind: "ready" }, undefined]);
  return child;
}

test("a process reports SIGTERM to its supervisor, and stops when the supervisor tells it to", async (t) => {
  const child = await startChild(t);
  child.kill("SIGTERM");
  assert.deepEqual(await once(child, "message"), [{ kind: "told-to-end" }, undefined]);
  child.send({ kind: "stop" });
  assert.deepEqual(await once(child, "exit"), [0, null]);
});

test("a process ignores messages of an unknown kind from a newer supervisor", async (t) => {
  const child = await startChild(t);
  child.send({ kind: "of a later version" });
  child.send({ kind: "ping" });
  assert.deepEqual(await once(child, "message"), [{ kind: "pong" }, undefined]);
});
