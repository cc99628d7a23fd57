/** Tests `SupervisedProcess` with a real child process: a small Node script that speaks the supervisor's protocol. */
import assert from "node:assert/strict";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { present } from "../../../lib/assert.ts";
import type { ObservedEvent } from "../../../protocol/timeline.ts";
import { ProcessLog } from "./process-log.ts";
import { isStoppedBySignal, SupervisedProcess } from "./supervised-process.ts";

const skipWithoutProc = !existsSync("/proc/self/stat") && "only Linux shows that a process is stopped";

const childScript = `
process.on("message", ({ kind }) => { if (kind === "stop") process.exit(0); });
process.on("disconnect", () => process.exit(1));
process.send({ kind: "ready" });
`;

interface StartedProcess {
  readonly process: SupervisedProcess;
  /** Resolves when the process has become ready again since the last call. */
  ready(): Promise<void>;
}

/** A script that exits with code 1 after it is ready, as a replica does after a failed fsync. */
const exitAfterReadyScript = `
process.on("message", ({ kind }) => { if (kind === "watch") process.exit(1); });
process.send({ kind: "ready" });
`;

/** A script that kills itself right after sending `ready` on its first run, and never sends `ready` on later runs. */
const dieAfterFirstReadyScript = `
const { existsSync, writeFileSync } = require("node:fs");
const lived = process.argv[1] + ".lived";
if (existsSync(lived)) process.on("message", () => {});
else {
  writeFileSync(lived, "");
  process.send({ kind: "ready" }, () => process.kill(process.pid, "SIGKILL"));
}
`;

function startSupervisedProcess(
  t: TestContext,
  script = childScript,
  happened: (kind: ObservedEvent["event"]["kind"]) => void = () => undefined,
): StartedProcess {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-supervised-"));
  const log = new ProcessLog(join(directory, "order-1.log"), "order-1");
  let next = Promise.withResolvers<void>();
  const supervised = new SupervisedProcess(
    {
      name: "order-1",
      role: "order",
      id: 1,
      host: "127.0.0.1",
      port: 0,
      command: [process.execPath, "-e", script, join(directory, "order-1")],
      log,
    },
    {
      onEvent: ({ event }) => {
        happened(event.kind);
        if (event.kind === "process-ready") next.resolve();
      },
      changed: () => undefined,
      reached: () => undefined,
      cluster: () => Promise.reject(new Error("nobody asks")),
      metrics: () => Promise.reject(new Error("nobody asks")),
    },
  );
  t.after(async () => {
    supervised.kill(true);
    await supervised.stop();
    await log.close();
    rmSync(directory, { recursive: true, force: true });
  });
  supervised.spawn();
  const ready = async (): Promise<void> => {
    await next.promise;
    next = Promise.withResolvers<void>();
  };
  return { process: supervised, ready };
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false; // The process has already exited.
  }
}

test("`stop` waits for the current child process to exit, even if the process was killed and restarted before", async (t) => {
  const { process: supervised, ready } = startSupervisedProcess(t);
  await ready();
  const first = supervised.pid;
  supervised.kill(false);
  await ready();
  const second = supervised.pid;
  assert.ok(second !== undefined && second !== first);
  await supervised.stop();
  assert.equal(supervised.pid, undefined);
  assert.equal(isAlive(second), false);
  assert.equal(supervised.life, "down");
});

test("a process that was killed with `--stay-down` can be started immediately", async (t) => {
  const { process: supervised, ready } = startSupervisedProcess(t);
  await ready();
  const first = supervised.pid;
  supervised.kill(true);
  assert.ok(supervised.restart());
  await ready();
  assert.notEqual(supervised.pid, first);
  assert.equal(supervised.restart(), false);
});

test("a process stays down if it is killed, told to start, and stopped again before it has exited", async (t) => {
  const { process: supervised, ready } = startSupervisedProcess(t);
  await ready();
  supervised.kill(true);
  assert.ok(supervised.restart());
  await supervised.stop();
  assert.equal(supervised.life, "down");
  assert.equal(supervised.restart() && supervised.life, "starting");
});

test("a replica that exits by itself, as after a failed fsync, is restarted each time", async (t) => {
  const { process: supervised, ready } = startSupervisedProcess(t, exitAfterReadyScript);
  for (let starts = 1; starts <= 4; starts++) {
    await ready();
    assert.equal(supervised.restarts, starts - 1);
    assert.equal(supervised.life, "ready");
    supervised.set({ kind: "watch", on: true });
    supervised.set({ kind: "watch", on: false });
  }
});

test("a `ready` message that arrives after its sender has exited does not mark the restarted process as ready", async (t) => {
  // Block the event loop at each event, so that some children exit before their last messages are read.
  const busy = (): void => {
    const untilMs = performance.now() + 10;
    while (performance.now() < untilMs);
  };
  const processes = Array.from(
    { length: 8 },
    () => startSupervisedProcess(t, dieAfterFirstReadyScript, busy).process,
  );
  while (processes.some(({ restarts }) => restarts === 0)) await sleep(10);
  await sleep(50);
  assert.deepEqual(new Set(processes.map(({ life }) => life)), new Set(["starting"]));
});

test("the `process-resumed` event is emitted before the paused process continues to run", {
  skip: skipWithoutProc,
}, async (t) => {
  const wasStopped: boolean[] = [];
  const { process: supervised, ready } = startSupervisedProcess(t, childScript, (kind) => {
    if (kind === "process-resumed") wasStopped.push(isStoppedBySignal(present(supervised.pid, "its id")));
  });
  await ready();
  const pid = present(supervised.pid, "its id");
  assert.ok(supervised.pause());
  while (!isStoppedBySignal(pid)) await sleep(1);
  assert.ok(supervised.resume());
  assert.deepEqual(wasStopped, [true]);
  while (isStoppedBySignal(pid)) await sleep(1);
});

test("each pause and each resumption is recorded once, whoever has sent the signal", {
  skip: skipWithoutProc,
}, async (t) => {
  const kinds: string[] = [];
  const { process: supervised, ready } = startSupervisedProcess(t, childScript, (kind) => kinds.push(kind));
  await ready();
  const pid = present(supervised.pid, "its id");
  const pauses = [() => supervised.pause(), () => process.kill(pid, "SIGSTOP")];
  const resumptions = [() => supervised.resume(), () => process.kill(pid, "SIGCONT")];
  for (const signals of pauses.flatMap((pause) => resumptions.map((resume) => [pause, resume]))) {
    kinds.length = 0;
    for (const [i, send] of signals.entries()) {
      send();
      supervised.recordOutsideSignal();
      while (isStoppedBySignal(pid) !== (i === 0)) await sleep(1);
      supervised.recordOutsideSignal();
    }
    assert.deepEqual([kinds, supervised.life], [["process-paused", "process-resumed"], "ready"]);
  }
});

test("a process that runs again is not shown as paused while its SIGCHLD is on the way", {
  skip: skipWithoutProc,
}, async (t) => {
  const kinds: string[] = [];
  const { process: supervised, ready } = startSupervisedProcess(t, childScript, (kind) => kinds.push(kind));
  await ready();
  const pid = present(supervised.pid, "its id");
  kinds.length = 0;
  supervised.pause();
  while (!isStoppedBySignal(pid)) await sleep(1);
  supervised.recordOutsideSignal();
  process.kill(pid, "SIGCONT");
  assert.equal(supervised.life, "ready");
  assert.ok(supervised.pause());
  assert.deepEqual(
    [kinds, supervised.life],
    [["process-paused", "process-resumed", "process-paused"], "paused"],
  );
  assert.ok(supervised.resume());
});

test("the supervisor ignores messages of an unknown kind from a newer child process", async (t) => {
  const later = `process.send({ kind: "of a later version" });${childScript}`;
  const { process: supervised, ready } = startSupervisedProcess(t, later);
  await ready();
  assert.equal(supervised.life, "ready");
});

test("after a process is killed three times in a row, the supervisor reports it as crashing and names the signal", async (t) => {
  const { process: supervised, ready } = startSupervisedProcess(t);
  for (let crashes = 0; crashes < 3; crashes++) {
    await ready();
    assert.equal(supervised.crashing, undefined);
    process.kill(present(supervised.pid, "a pid"), "SIGKILL");
  }
  await ready();
  assert.equal(supervised.crashing, "signal SIGKILL");
  await supervised.stop();
  assert.equal(supervised.crashing, undefined);
});
