/** Tests which clients an overloaded front-end admits, and which it answers first. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, Socket } from "node:net";
import { text } from "node:stream/consumers";
import { type TestContext, test } from "node:test";
import type { Peer } from "../../../api/http/request/caller.ts";
import { liveLimits } from "../../../api/services/live/limits.ts";
import { until } from "../test-support/fake-world.test-support.ts";
import { openTestListener } from "../test-support/listener.test-support.ts";
import { ClientConnections } from "./client-connections.ts";

const rawGet = (url: string): string => `GET ${url} HTTP/1.1\r\nHost: a\r\n\r\n`;

/**
 * Starts a listener whose behaviour depends on words in the request's URL:
 * - `protect` protects the connection from eviction;
 * - `release` lets the connection be closed after the reply;
 * - `never` sends no reply;
 * - `node` answers through Node's HTTP server instead of the fast path.
 *
 * Its fake clock advances by one millisecond per request.
 */
async function startListener(t: TestContext, connections: number) {
  const clock = { ms: 0 };
  const log: string[] = [];
  const handle = (url: string, peer: Peer, reply: () => void): boolean => {
    clock.ms++;
    log.push(url);
    if (url.includes("protect")) peer.protectFromEviction?.();
    if (url.includes("release")) peer.release?.();
    if (!url.includes("never")) reply();
    return true;
  };
  const listener = await openTestListener(
    t,
    {
      now: () => clock.ms,
      answer: (request, response) =>
        request.resume().on("end", () => handle(request.url ?? "", request.socket, () => response.end())),
      answerDirectly: ({ url }, _body, send, peer) =>
        !url.includes("node") &&
        handle(url, peer, () => send("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n", "", "latin1")),
    },
    { connections },
  );
  const open = (): Socket => connect(listener.port, "127.0.0.1").on("error", () => undefined);
  const ask = async (socket: Socket, url: string): Promise<string> => {
    socket.write(rawGet(url));
    return String(await once(socket, "data"));
  };
  const used = async (url: string): Promise<Socket> => {
    const socket = open();
    assert.match(await ask(socket, url), /^HTTP\/1.1 200/);
    return socket;
  };
  return { ...listener, clock, log, open, ask, used };
}

test("at the connection limit, silent or stalled connections are evicted instead of high-priority or busy ones", async (t) => {
  const { connections, clock, log, open, ask, used } = await startListener(t, 8);
  const protectedSockets = [await used("/protect"), await used("/node/protect")];
  const busy = ["/never", "/node/never"].map((url) => open().end(rawGet(url)).resume());
  await until("both requests", () => log.length === 4);
  clock.ms += 5_000;
  for (let i = 0; i < 20; i++)
    open()
      .resume()
      .write(i % 2 === 0 ? "" : "GET / HT");
  await until("all to be accepted", () => connections.evictions === 16);
  await used("/");
  for (const socket of protectedSockets) assert.match(await ask(socket, "/"), /^HTTP\/1.1 200/);
  assert.deepEqual(
    [connections.open, connections.refusals, busy.some(({ closed }) => closed)],
    [8, 0, false],
  );
});

test("at the connection limit, an idle high-priority connection is evicted only after all ordinary ones", async (t) => {
  const { clock, open, ask, used } = await startListener(t, 3);
  const [first, second, ordinary] = [await used("/protect"), await used("/protect"), await used("/")];
  await ask(first, "/");
  assert.match(await ask(open(), "/"), /^HTTP\/1.1 503/);
  clock.ms += 1_000;
  for (const next of [ordinary, second, first]) await Promise.all([once(next, "close"), used("/protect")]);
});

for (const path of ["/direct", "/node"]) {
  test(`near the connection limit, the handler of ${path} can close a connection after replying, unless that connection has high priority`, async (t) => {
    const { open, ask, used } = await startListener(t, 3);
    const buyer = open();
    assert.match(await ask(buyer, `${path}/release`), /Connection: keep-alive/);
    assert.match(await ask(await used("/protect"), `${path}/release`), /Connection: keep-alive/);
    const [reply] = await Promise.all([ask(buyer, `${path}/release`), once(buyer, "close")]);
    assert.match(reply, /Connection: close/);
  });
}

test("a hold request on a new connection is answered ahead of earlier waiting-room polls, and no poll is lost", async (t) => {
  const { connections, clock, log, ask, used } = await startListener(t, 100);
  const buyers = await Promise.all(Array.from({ length: 60 }, () => used("/")));
  log.length = 0;
  const beganMs = clock.ms;
  await Promise.all([
    ...buyers.map((buyer, i) => ask(buyer, `/sales/${i % 2 ? "node" : "drop"}/queue`)),
    used("/holds").then(() => assert.equal(connections.backlogSinceMs, beganMs)),
  ]);
  assert.ok(log.indexOf("/holds") < 20, `${log.indexOf("/holds")} polls went first`);
  await until("the backlog to end", () => connections.backlogSinceMs === undefined);
});

test("a busy front-end still answers a waiting-room request whose body arrives late, and the next request on that connection", async (t) => {
  const { log, ask, used } = await startListener(t, 100);
  const buyers = await Promise.all(Array.from({ length: 20 }, () => used("/")));
  const last = (await used("/")).setNoDelay().pause();
  const ahead = buyers.map((buyer) => ask(buyer, "/sales/drop/queue"));
  last.write("POST /sales/late/queue HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n");
  await Promise.race(ahead);
  assert.equal((await text(last.end(`{}${rawGet("/behind")}`))).match(/200 OK/g)?.length, 2);
  assert.deepEqual(log.slice(-2), ["/sales/late/queue", "/behind"]);
});

test("requests for holds still get a connection while waiting-room polls and live stock streams crowd the front-end", async (t) => {
  const { connections, log, open, used } = await startListener(t, 64);
  const streams = connections.max * liveLimits.connectionShare;
  for (let i = 0; i < streams; i++) open().write(rawGet("/never"));
  await until("all streams", () => log.length === streams);
  await Promise.all(
    Array.from({ length: 60 }, (_, i) => used(i % 20 === 19 ? "/holds" : "/sales/drop/queue")),
  );
  assert.equal(connections.refusals, 0);
});

test("refused clients that are slow to close do not keep the next ones from getting their 503", async (t) => {
  const { port, requests } = await openTestListener(t, { answer: () => {} }, { connections: 1 });
  const send = (): Socket => {
    const socket = connect({ port, host: "127.0.0.1", allowHalfOpen: true });
    t.after(() => socket.destroy());
    socket.write(rawGet("/"));
    return socket;
  };
  send();
  await until("the only connection to be busy", () => requests() === 1);
  for (let i = 0; i < 100; i++)
    assert.match(await text(send().iterator({ destroyOnReturn: false })), /^HTTP\/1.1 503/);
});

// The sockets are not connected, because both ends of so many would exceed common limits on open files.
test("20,000 connections are admitted, and a further one takes the place of the longest idle", () => {
  const connections = new ClientConnections(65_536, () => performance.now() * 1_000, assert.fail);
  const sockets = Array.from({ length: 20_000 }, () => new Socket());
  assert.ok(sockets.every((socket) => connections.add(socket) !== undefined));
  assert.deepEqual([connections.open, connections.evictions], [20_000, 0]);
  assert.notEqual(connections.add(new Socket()), undefined);
  assert.deepEqual([connections.open, connections.evictions], [20_000, 1]);
  assert.deepEqual(
    sockets.filter(({ destroyed }) => destroyed),
    sockets.slice(0, 1),
  );
});
