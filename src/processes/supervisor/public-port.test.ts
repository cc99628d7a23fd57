/** Tests `PublicPort` with real child processes: small Node scripts that accept connections as front-ends do. */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, type TestContext, test } from "node:test";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";
import { CommandFailure } from "../../lib/command-line/command-failure.ts";
import type { SendOutcome } from "./children/connection-target.ts";
import { ProcessLog } from "./children/process-log.ts";
import { SupervisedProcess } from "./children/supervised-process.ts";
import { type FrontendTarget, PublicPort } from "./public-port.ts";

/**
 * The script of a fake front-end. On each connection it sends its own name, and then echoes all data. If its name is
 * "mute", it accepts no connections.
 */
const fakeFrontendScript = `
const name = process.argv[1];
process.on("message", ({ kind }, socket) => {
  if (kind === "stop") process.exit(0);
  if (kind === "ping") process.send({ kind: "pong" });
  if (kind !== "connection" || name === "mute") return;
  process.send({ kind: "taken" }, undefined, undefined, () => {
    if (!socket) return;
    socket.on("error", () => undefined);
    socket.write(name + "\\n");
    socket.pipe(socket);
  });
});
process.on("disconnect", () => process.exit(1));
process.send({ kind: "ready" });
`;

/** All client sockets that these tests open. They are closed after the last test. */
const sockets = new Set<Socket>();
after(() => {
  for (const socket of sockets) socket.destroy();
});

interface StartedPublicPort {
  readonly port: number;
  readonly processes: readonly SupervisedProcess[];
}

async function until(what: string, holds: () => boolean): Promise<void> {
  const giveUpMs = performance.now() + 10_000;
  while (!holds()) {
    assert.ok(performance.now() < giveUpMs, `waited in vain for: ${what}`);
    await sleep(5);
  }
}

const startPublicPort = (t: TestContext, ...names: string[]): Promise<StartedPublicPort> =>
  startPublicPortWithTimeout(2_000, t, ...names);

/** Starts a public port and one fake front-end per name. A connection waits at most `waitMs` for a front-end. */
async function startPublicPortWithTimeout(
  waitMs: number,
  t: TestContext,
  ...names: string[]
): Promise<StartedPublicPort> {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-public-port-"));
  const publicPort = await PublicPort.open([{ host: "127.0.0.1", port: 0 }], { waiting: 1_000, waitMs });
  const logs = names.map((_, i) => new ProcessLog(join(directory, `${i}.log`), `frontend-${i}`));
  const processes = logs.map((log, i) => {
    const name = names[i] ?? "";
    const command = [process.execPath, "-e", fakeFrontendScript, name];
    return new SupervisedProcess(
      { name, role: "frontend", id: i + 1, host: "127.0.0.1", port: 0, command, log },
      {
        onEvent: () => undefined,
        changed: () => undefined,
        reached: () => undefined,
        cluster: () => Promise.reject(new Error("nobody asks")),
        metrics: () => Promise.reject(new Error("nobody asks")),
      },
    );
  });
  t.after(async () => {
    publicPort.close();
    for (const one of processes) one.kill(true);
    await Promise.all(processes.map((one) => one.stop()));
    await Promise.all(logs.map((log) => log.close()));
    rmSync(directory, { recursive: true, force: true });
  });
  for (const one of processes) one.spawn();
  publicPort.serve(processes.map(({ connections }) => connections));
  await until("all to be ready", () => processes.every(({ life }) => life === "ready"));
  return { port: publicPort.port, processes };
}

interface Client {
  readonly socket: Socket;
  /** The name of the front-end that serves the connection; "" if the connection was closed without one. */
  readonly greeting: Promise<string>;
}

function connectClient(port: number): Client {
  const socket = connect(port, "127.0.0.1");
  sockets.add(socket);
  const greeted = Promise.withResolvers<string>();
  socket.once("data", (bytes: Buffer) => greeted.resolve(bytes.toString().trim()));
  socket.on("error", () => undefined);
  socket.once("close", () => greeted.resolve(""));
  return { socket, greeting: greeted.promise };
}

/**
 * A fake front-end that takes `turns` turns of the event loop to accept each connection. It never reports having been
 * busy for long, so the supervisor never skips it as unresponsive.
 */
class FakeTarget implements FrontendTarget {
  readonly isFull = false;
  readonly #turns: number;
  #isBusy = false;
  taken = 0;
  hasBacklog = false;

  constructor(turns: number) {
    this.#turns = turns;
  }

  onResponse(): void {}

  ping(hasBacklog = false): void {
    this.hasBacklog = hasBacklog;
  }

  isResponsive(): boolean {
    return true;
  }

  get busySinceMs(): number | undefined {
    return this.#isBusy ? performance.now() : undefined;
  }

  async send(): Promise<SendOutcome> {
    this.#isBusy = true;
    for (let i = 0; i < this.#turns; i++) await setImmediate();
    this.#isBusy = false;
    this.taken++;
    return "taken";
  }
}

async function collectGreetings(port: number, count: number): Promise<string[]> {
  const seen: string[] = [];
  for (let i = 0; i < count; i++) seen.push(await connectClient(port).greeting);
  return seen;
}

/** Writes `sent` to the socket, and resolves when the echoed data contains `text`. */
async function waitForEcho(socket: Socket, text: string, sent = text): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  let received = "";
  socket.on("data", (bytes: Buffer) => {
    received += bytes.toString();
    if (received.includes(text)) resolve();
  });
  socket.write(sent);
  await promise;
}

test("connections are handed to the front-ends round robin, without losing data that the client has already sent", async (t) => {
  const { port } = await startPublicPort(t, "a", "b");
  const seen = await collectGreetings(port, 4);
  assert.deepEqual(seen.toSorted(), ["a", "a", "b", "b"]);
  assert.notEqual(seen[0], seen[1]);
  const early = connectClient(port);
  early.socket.write("early ");
  await waitForEcho(early.socket, "early late", "late");
});

test("the public port serves all of a hundred simultaneous connections", async (t) => {
  const { port } = await startPublicPort(t, "a", "b");
  const all = await Promise.all(Array.from({ length: 100 }, () => connectClient(port).greeting));
  assert.equal(all.filter((name) => name === "a" || name === "b").length, 100);
});

test("a burst of connections is divided equally between two front-ends, even if one accepts them faster", async (t) => {
  const publicPort = await PublicPort.open([{ host: "127.0.0.1", port: 0 }]);
  t.after(() => publicPort.close());
  const quick = new FakeTarget(0);
  const slow = new FakeTarget(3);
  publicPort.serve([quick, slow]);
  const closed = Array.from({ length: 100 }, () => connectClient(publicPort.port).greeting);
  await Promise.all(closed);
  assert.deepEqual([quick.taken, slow.taken], [50, 50]);
});

test("the supervisor's pings tell a front-end whether client connections are waiting at the public port", async (t) => {
  const publicPort = await PublicPort.open([{ host: "127.0.0.1", port: 0 }]);
  t.after(() => publicPort.close());
  const target = new FakeTarget(0);
  target.isResponsive = () => target.hasBacklog;
  publicPort.serve([target]);
  await connectClient(publicPort.port).greeting;
  assert.equal(target.taken, 1);
  await until("a ping without a backlog", () => !target.hasBacklog);
});

test("a paused front-end gets no new connections, and after resuming serves both its old connections and new ones", async (t) => {
  const { port, processes } = await startPublicPort(t, "a", "b");
  const kept = [connectClient(port), connectClient(port)];
  const ofA = (await kept[0]?.greeting) === "a" ? kept[0] : kept[1];
  const [a] = processes;
  assert.ok(ofA !== undefined && a !== undefined);
  assert.ok(a.pause());
  const during = Array.from({ length: 10 }, () => connectClient(port));
  for (const one of during) assert.equal(await one.greeting, "b");
  assert.ok(a.resume());
  await waitForEcho(ofA.socket, "still here");
  await until("it to be in turn", () => a.connections.isResponsive(performance.now()));
  assert.ok((await collectGreetings(port, 2)).includes("a"));
});

test("a front-end paused by an external SIGSTOP delays at most one connection, and serves it when resumed", async (t) => {
  const { port, processes } = await startPublicPort(t, "a", "b");
  const pid = processes[0]?.pid;
  assert.ok(pid !== undefined);
  process.kill(pid, "SIGSTOP");
  const clients = Array.from({ length: 20 }, () => connectClient(port));
  let served = 0;
  for (const { greeting } of clients) void greeting.then(() => served++);
  await until("all but one to be served", () => served >= 19);
  process.kill(pid, "SIGCONT");
  const names = await Promise.all(clients.map(({ greeting }) => greeting));
  assert.ok(names.filter((name) => name === "b").length >= 19);
  assert.ok(!names.includes(""), "none was closed");
});

test("a connection that a killed front-end had not accepted is served by another one", async (t) => {
  const { port, processes } = await startPublicPort(t, "mute", "b");
  const [mute] = processes;
  // Round robin: each front-end gets one of the two connections.
  const clients = [connectClient(port), connectClient(port)];
  await Promise.race(clients.map(({ greeting }) => greeting));
  assert.notEqual(mute?.connections.busySinceMs, undefined);
  mute?.kill(true);
  assert.deepEqual(await Promise.all(clients.map(({ greeting }) => greeting)), ["b", "b"]);
});

test("killing a front-end closes only its own connections, and another front-end serves new ones at once", async (t) => {
  const { port, processes } = await startPublicPort(t, "a", "b");
  const pair = [connectClient(port), connectClient(port)];
  const names = await Promise.all(pair.map(({ greeting }) => greeting));
  const [ofA, ofB] = names[0] === "a" ? pair : pair.toReversed();
  assert.ok(ofA !== undefined && ofB !== undefined);
  const closed = new Promise((resolve) => ofA.socket.once("close", resolve));
  processes[0]?.kill(true);
  const next = connectClient(port);
  assert.equal(await next.greeting, "b");
  await closed;
  await waitForEcho(ofB.socket, "unharmed");
});

test("while no front-end responds, a connection waits for one, and is closed when its time limit passes", async (t) => {
  const waitMs = 1_000;
  const { port, processes } = await startPublicPortWithTimeout(waitMs, t, "a");
  const [a] = processes;
  assert.ok(a !== undefined);
  assert.ok(a.pause());
  const beganMs = performance.now();
  const inVain = connectClient(port);
  assert.equal(await inVain.greeting, "");
  const tookMs = performance.now() - beganMs;
  assert.ok(tookMs >= waitMs - 5, `${tookMs}`);
  const patient = connectClient(port);
  await new Promise((resolve) => patient.socket.once("connect", resolve));
  assert.ok(a.resume());
  assert.equal(await patient.greeting, "a");
});

test("when the queue of connections waiting for a front-end is full, further connections are closed at once", async (t) => {
  const waitingMax = 8;
  const publicPort = await PublicPort.open([{ host: "127.0.0.1", port: 0 }], {
    waiting: waitingMax,
    waitMs: 0,
  });
  t.after(() => publicPort.close());
  // `serve` is never called, so these connections stay in the queue: no front-end takes them, and their time limit is
  // not checked.
  const waiting = Array.from({ length: waitingMax }, () => connectClient(publicPort.port));
  await Promise.all(waiting.map(({ socket }) => new Promise((resolve) => socket.once("connect", resolve))));
  assert.equal(await connectClient(publicPort.port).greeting, "");
  assert.ok(waiting.every(({ socket }) => !socket.closed));
});

test("opening a public port that is in use fails with a message that another program has taken it", async (t) => {
  const { port } = await startPublicPort(t, "a");
  await assert.rejects(PublicPort.open([{ host: "127.0.0.1", port }]), (error) => {
    assert.ok(error instanceof CommandFailure);
    assert.match(error.message, new RegExp(`Port ${port} on 127.0.0.1 is taken by another program`));
    return true;
  });
});
