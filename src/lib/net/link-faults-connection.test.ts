/**
 * Tests of injected network faults (cut and slow links) on real sockets. This process is named `a`, and its peer is
 * named `b`.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { choosePort } from "./choose-port.test-support.ts";
import { Connection } from "./connection.ts";
import { type DialedAddress, Dialer } from "./dialer.ts";
import { preEncodedFrame } from "./frame.ts";
import { wireLimits } from "./frame-limits.ts";
import { type LinkRules, linkFaults, noLinkRules } from "./link-faults.ts";
import { Listener } from "./listener.ts";

const aToB = { from: "a", to: "b" };
const bToA = { from: "b", to: "a" };

function injectLinkRules(t: TestContext, rules: Partial<LinkRules>): void {
  linkFaults.set("a", { ...noLinkRules, ...rules });
  t.after(healLinks);
}

function healLinks(): void {
  linkFaults.set("a", noLinkRules);
}

/** Records the kind of each frame that arrives, and lets a test wait for a given kind. */
class ReceivedFrames {
  readonly kinds: number[] = [];
  readonly #waiting = new Map<number, () => void>();

  record(kind: number): void {
    this.kinds.push(kind);
    this.#waiting.get(kind)?.();
  }

  async waitForKind(kind: number): Promise<void> {
    if (this.kinds.includes(kind)) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.set(kind, resolve);
    await promise;
  }
}

interface TestLink {
  readonly socket: Socket;
  readonly connection: Connection;
  /** The listening side of the same connection. */
  readonly accepted: Connection;
  /** The frames that have arrived at the connecting side. */
  readonly arrived: ReceivedFrames;
  readonly closed: Promise<Error | undefined>;
}

interface TestServer {
  /** Opens another connection. The frames of all connections arrive in `arrived`. */
  dial(peer?: string): Promise<TestLink>;
  readonly arrived: ReceivedFrames;
  readonly port: number;
}

async function startTestServer(t: TestContext): Promise<TestServer> {
  const arrived = new ReceivedFrames();
  let accepted = Promise.withResolvers<Connection>();
  const listener = await Listener.open({ host: "127.0.0.1", port: 0 }, (connection) => {
    accepted.resolve(connection);
    return { frame: (kind) => arrived.record(kind), closed: () => undefined };
  });
  t.after(() => listener.close());
  const dial = async (peer?: string): Promise<TestLink> => {
    accepted = Promise.withResolvers();
    const socket = connect({ host: "127.0.0.1", port: listener.port });
    await once(socket, "connect");
    const here = new ReceivedFrames();
    const { promise: closed, resolve } = Promise.withResolvers<Error | undefined>();
    const connection = new Connection(socket, { frame: (kind) => here.record(kind), closed: resolve }, peer);
    t.after(() => connection.close());
    return { socket, connection, accepted: await accepted.promise, arrived: here, closed };
  };
  return { dial, arrived, port: listener.port };
}

const sendEmptyFrame = (connection: Connection, kind: number): boolean =>
  connection.send(preEncodedFrame({ kind }), new Uint8Array(0));

test("frames sent over a cut link are held back, and arrive in order when the link is healed", async (t) => {
  const { dial, arrived } = await startTestServer(t);
  const [cut, other] = [await dial("b"), await dial()];
  injectLinkRules(t, { cuts: [aToB, bToA] });
  assert.ok(sendEmptyFrame(cut.connection, 1) && sendEmptyFrame(cut.connection, 2));
  await Promise.resolve();
  sendEmptyFrame(cut.connection, 3);
  sendEmptyFrame(other.connection, 99);
  await arrived.waitForKind(99);
  assert.deepEqual(arrived.kinds, [99]);
  healLinks();
  sendEmptyFrame(cut.connection, 4);
  await arrived.waitForKind(4);
  assert.deepEqual(arrived.kinds, [99, 1, 2, 3, 4]);
  assert.equal(cut.connection.queuedBytes, 0);
});

test("cutting one direction of a link does not block frames in the other direction", async (t) => {
  const { dial, arrived } = await startTestServer(t);
  const link = await dial("b");
  injectLinkRules(t, { cuts: [aToB] });
  sendEmptyFrame(link.connection, 1);
  sendEmptyFrame(link.accepted, 2);
  await link.arrived.waitForKind(2);
  assert.deepEqual(arrived.kinds, []);

  injectLinkRules(t, { cuts: [bToA] });
  await arrived.waitForKind(1);
  const received = once(link.socket, "data");
  sendEmptyFrame(link.accepted, 3);
  sendEmptyFrame(link.connection, 4);
  await Promise.all([arrived.waitForKind(4), received]);
  assert.deepEqual(link.arrived.kinds, [2]);
  healLinks();
  assert.deepEqual(link.arrived.kinds, [2, 3]);
});

test("a simulated network cut applies to an incoming connection only once the peer's name is known", async (t) => {
  const { dial, arrived } = await startTestServer(t);
  const link = await dial();
  injectLinkRules(t, { cuts: [aToB, bToA] });
  sendEmptyFrame(link.accepted, 1);
  await link.arrived.waitForKind(1);
  link.accepted.setPeerName("b");
  sendEmptyFrame(link.accepted, 2);
  const other = await dial();
  sendEmptyFrame(other.connection, 99);
  await arrived.waitForKind(99);
  assert.deepEqual(link.arrived.kinds, [1]);
  healLinks();
  await link.arrived.waitForKind(2);
});

test("a cut link buffers no more data than a normal connection, and delivers all of it when healed", async (t) => {
  const { dial, arrived } = await startTestServer(t);
  const link = await dial("b");
  injectLinkRules(t, { cuts: [aToB] });
  const large = new Uint8Array(8 * 1024 * 1024);
  let taken = 0;
  while (link.connection.send(preEncodedFrame({ kind: 1 }), large)) {
    taken++;
    assert.ok(taken * large.length <= wireLimits.queuedBytes + large.length, "it has no bound");
    await Promise.resolve();
  }
  assert.equal(taken, Math.floor(wireLimits.queuedBytes / large.length));
  healLinks();
  await once(link.socket, "drain");
  sendEmptyFrame(link.connection, 2);
  await arrived.waitForKind(2);
  assert.deepEqual(arrived.kinds, [...new Array<number>(taken).fill(1), 2]);
});

test("a cut link stops reading from the socket when its buffer is full", async (t) => {
  const { dial } = await startTestServer(t);
  const link = await dial("b");
  injectLinkRules(t, { cuts: [bToA] });
  const paused = Promise.withResolvers<void>();
  link.socket.on("pause", () => paused.resolve());
  const large = new Uint8Array(wireLimits.frameBytes);
  link.accepted.send(preEncodedFrame({ kind: 1 }), large);
  sendEmptyFrame(link.accepted, 2);
  await paused.promise;
  assert.deepEqual(link.arrived.kinds, []);
  healLinks();
  await link.arrived.waitForKind(2);
  assert.deepEqual(link.arrived.kinds, [1, 2]);
});

test("if the peer disconnects while the link is cut, the close is reported only after the link is healed", async (t) => {
  const { dial } = await startTestServer(t);
  const link = await dial("b");
  injectLinkRules(t, { cuts: [bToA] });
  const gone = once(link.socket, "close");
  link.accepted.close();
  await gone;
  assert.equal(link.connection.closed, false);
  assert.ok(sendEmptyFrame(link.connection, 1), "what is sent to it is lost, and nobody knows");
  healLinks();
  assert.equal(await link.closed, undefined);
  assert.equal(sendEmptyFrame(link.connection, 2), false);
});

test("during a simulated network cut, closing a connection locally still reports that it closed", async (t) => {
  const { dial } = await startTestServer(t);
  const [open, ended] = [await dial("b"), await dial("b")];
  injectLinkRules(t, { cuts: [aToB, bToA] });
  open.connection.close();
  await open.closed;
  const gone = once(ended.socket, "close");
  ended.accepted.close();
  await gone;
  ended.connection.close();
  ended.connection.close();
  await ended.closed;
});

/** Starts a `Dialer` for the address, and records its events (connected, lost, refused). */
function startRecordingDialer(t: TestContext, address: DialedAddress) {
  const connected = Promise.withResolvers<void>();
  const refused = Promise.withResolvers<void>();
  const seen: string[] = [];
  const dialer = new Dialer(address, {
    connected: () => {
      seen.push("connected");
      connected.resolve();
    },
    frame: () => undefined,
    lost: () => seen.push("lost"),
    refused: () => {
      seen.push("refused");
      refused.resolve();
    },
  });
  t.after(() => dialer.close());
  return { seen, connected: connected.promise, refused: refused.promise };
}

for (const [what, cut] of [
  ["to the peer", aToB],
  ["from the peer", bToA],
] as const) {
  test(`a connection attempt hangs while the link ${what} is cut, and completes after it is healed`, async (t) => {
    const { port } = await startTestServer(t);
    const emptyPort = await choosePort();
    const address = { host: "127.0.0.1", port };
    injectLinkRules(t, { cuts: [cut] });
    const there = startRecordingDialer(t, { ...address, name: "b" });
    const nowhere = startRecordingDialer(t, { ...address, port: emptyPort, name: "b" });
    const others = [
      startRecordingDialer(t, { ...address, name: "c" }).connected,
      startRecordingDialer(t, { ...address, port: emptyPort }).refused,
    ];
    await Promise.all(others);
    assert.deepEqual([there.seen, nowhere.seen], [[], []]);
    healLinks();
    await Promise.all([there.connected, nowhere.refused]);
  });
}

test("connecting to a closed port over a simulated broken link gives no error until the link is repaired", async (t) => {
  const address = { host: "127.0.0.1", port: await choosePort() };
  const behind = startRecordingDialer(t, { ...address, name: "b" });
  injectLinkRules(t, { cuts: [aToB, bToA] });
  // Wait until two later connection attempts have been refused. By then the operating system has certainly also refused
  // the first attempt of the dialer named `behind`.
  await startRecordingDialer(t, address).refused;
  await startRecordingDialer(t, address).refused;
  assert.deepEqual(behind.seen, []);
  healLinks();
  assert.deepEqual(behind.seen, [], "it is dialled again first");
  await behind.refused;
});

test("an injected slow link delays frames in both directions without reordering them", async (t) => {
  const { dial, arrived } = await startTestServer(t);
  const link = await dial("b");
  const delayMs = 40;
  injectLinkRules(t, { slows: [{ name: "a", delayMs, loss: 0.2 }] });
  const began = performance.now();
  const kinds = Array.from({ length: 50 }, (_, i) => i + 1);
  for (const kind of kinds) {
    sendEmptyFrame(link.connection, kind);
    await Promise.resolve();
  }
  await arrived.waitForKind(50);
  assert.deepEqual(arrived.kinds, kinds);
  const thereMs = performance.now() - began;
  // Allow 1 ms of tolerance, because timers use a coarser clock than `performance.now`.
  assert.ok(thereMs >= delayMs - 1, `${thereMs} ms`);
  sendEmptyFrame(link.accepted, 1);
  await link.arrived.waitForKind(1);
  const bothMs = performance.now() - began;
  assert.ok(bothMs >= 2 * delayMs - 2, `${bothMs} ms`);
});
