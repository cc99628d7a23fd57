/**
 * Tests what becomes of the kept port if a front-end's next run does not take it. The front-end is a small Node script
 * that speaks the supervisor's protocol. test/processes/faults/kept-port.test.ts restarts the real one.
 */
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import { PortAllocator } from "../../../lib/net/port-blocks.ts";
import { seededRandom } from "../../../lib/random.ts";
import type { ProcessConfig } from "../../../protocol/process.ts";
import { unattendedMsMax } from "./kept-port.ts";
import { ProcessLog } from "./process-log.ts";
import { SupervisedProcess } from "./supervised-process.ts";

/** What a run does. */
type Behavior = "shares" | "fails" | "crashes" | "hangs";

const frontendScript = `
const behavior = require("node:fs").readFileSync(process.argv[1], "utf8");
if (behavior === "crashes") process.exit(1);
process.on("disconnect", () => process.exit(1));
process.on("message", ({ kind, config }) => {
  if (behavior === "hangs") return;
  if (behavior === "fails") return process.send({ kind: "failed", message: "no" }, () => process.exit(1));
  if (kind === "ping") process.send({ kind: "pong" });
  if (kind !== "start") return;
  const server = require("node:net").createServer((socket) => socket.end(behavior));
  server.listen(config.listen, () => {
    process.send({ kind: "keep-port" }, server._handle);
    process.send({ kind: "ready" });
  });
});
`;

const host = "127.0.0.1";
const ports = new PortAllocator(seededRandom(process.pid));

/** Starts a front-end that shares its port, kills it, and resolves when its next run, with `behavior`, is spawned. */
async function restartAs(t: TestContext, behavior: Behavior) {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-kept-port-"));
  const behaviorFile = join(directory, "behavior");
  const log = new ProcessLog(join(directory, "frontend-1.log"), "frontend-1");
  const listen = { host, port: await ports.choose(host) };
  const command = [process.execPath, "-e", frontendScript, behaviorFile];
  const events = new EventEmitter();
  const frontend = new SupervisedProcess(
    { name: "frontend-1", role: "frontend", id: 1, ...listen, command, log },
    {
      onEvent: ({ event }) => events.emit(event.kind),
      changed: () => undefined,
      reached: () => undefined,
      cluster: () => Promise.reject(new Error("nobody asks")),
      metrics: () => Promise.reject(new Error("nobody asks")),
    },
  );
  t.after(async () => {
    frontend.kill(true);
    await frontend.stop();
    await log.close();
    rmSync(directory, { recursive: true, force: true });
  });
  const startSharing = async (): Promise<void> => {
    writeFileSync(behaviorFile, "shares");
    frontend.restart();
    await once(events, "process-ready");
  };
  frontend.set({ kind: "start", config: { listen } as ProcessConfig });
  await startSharing();
  writeFileSync(behaviorFile, behavior);
  frontend.kill(false);
  await once(events, "process-started");
  return { events, startSharing, dial: () => connect(listen) };
}

for (const behavior of ["fails", "crashes"] as const) {
  test(`the port is closed if the front-end ${behavior} at its start, and opens when it is started again`, async (t) => {
    const { events, startSharing, dial } = await restartAs(t, behavior);
    await once(events, "process-failed");
    await assert.rejects(text(dial()), { code: "ECONNREFUSED" });
    await startSharing();
    assert.equal(await text(dial()), "shares");
  });
}

test("connections wait only a limited time for a front-end that hangs in its start", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { dial } = await restartAs(t, "hangs");
  t.mock.timers.tick(unattendedMsMax - 1);
  const waiting = dial();
  await once(waiting, "connect");
  t.mock.timers.tick(1);
  await assert.rejects(text(waiting), { code: "ECONNRESET" });
  await assert.rejects(text(dial()), { code: "ECONNREFUSED" });
});
