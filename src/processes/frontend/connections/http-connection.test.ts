import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { httpLimits } from "../../../api/http/request/limits.ts";
import { fullTest, longTest } from "../../../lib/depth.test-support.ts";
import { sendRaw, until } from "../test-support/fake-world.test-support.ts";
import { openTestListener, type TestListener } from "../test-support/listener.test-support.ts";
import type { FastPathHandler, RequestHandler } from "./http-connection.ts";

/**
 * A running test server. `log` records each request's URL, and whether it was answered directly or by Node's server.
 */
interface TestServer {
  readonly server: TestListener;
  readonly port: number;
  readonly log: string[];
  /** Sends the delayed reply to the latest request whose URL ends in `/later`. */
  answer: (() => void) | undefined;
}

/** A reply body larger than the kernel can buffer for a client that does not read. */
const largeText = "x".repeat(32 * 1024 * 1024);

/**
 * Starts a test server. It answers URLs under `/direct` on the fast path, without Node's HTTP server. A URL that ends
 * in `/later` waits until the test calls `answer`, and one that begins with `/last` closes its connection.
 */
async function startServer(
  t: TestContext,
  limits?: Parameters<typeof openTestListener>[2],
): Promise<TestServer> {
  const replyTo = (url: string, reply: (padding: string) => void): void => {
    const send = (): void => reply(url.endsWith("/large") ? largeText : "");
    if (url.endsWith("/later")) served.answer = send;
    else send();
  };
  const answer: RequestHandler = (request, response) => {
    const { url = "" } = request;
    if (url.startsWith("/last")) response.setHeader("Connection", "close");
    request.resume().on("end", () => {
      served.log.push(`node ${url}`);
      replyTo(url, (padding) => response.end(`${padding}node${url}.`));
    });
  };
  const answerDirectly: FastPathHandler = ({ url }, body, send) => {
    if (!url.startsWith("/direct")) return false;
    served.log.push(`direct ${url}`);
    replyTo(url, (padding) => {
      const text = `${padding}direct${url}${body}.`;
      send(`HTTP/1.1 200 OK\r\nContent-Length: ${text.length}\r\n`, text, "latin1");
    });
    return true;
  };
  const server = await openTestListener(t, { answer, answerDirectly }, limits);
  const served: TestServer = { server, port: server.port, log: [], answer: undefined };
  return served;
}

interface Client {
  readonly socket: Socket;
  /** Returns all text received on this connection so far. */
  text(): string;
  /** Resolves when the received text ends with this reply body. */
  received(body: string): Promise<void>;
}

/** Connects a client, sends a first request, and waits for its reply. */
async function connectClient({ port }: TestServer, first = "/first"): Promise<Client> {
  const socket = connect({ port, host: "127.0.0.1", allowHalfOpen: true });
  let text = "";
  socket.on("data", (chunk) => {
    text += chunk;
  });
  const received = (body: string): Promise<void> => until(body, () => text.endsWith(body));
  socket.write(rawGet(first));
  await received(`${first}.`);
  return { socket, text: () => text, received };
}

const rawGet = (url: string): string => `GET ${url} HTTP/1.1\r\nHost: a\r\n\r\n`;
const rawPost = (url: string, body: string, fields = ""): string =>
  `POST ${url} HTTP/1.1\r\nHost: a\r\n${fields}Content-Length: ${body.length}\r\n\r\n${body}`;

test("simple, complete requests are answered on the fast path, and other requests on the same connection by Node's HTTP server", async (t) => {
  const served = await startServer(t);
  const { socket, received } = await connectClient(served);
  for (const [request, reply] of [
    [rawGet("/direct/1"), "direct/direct/1."],
    [rawGet("/other"), "node/other."],
    [rawPost("/direct/2", "body"), "direct/direct/2body."],
    [rawPost("/direct/3", "body", "Connection: Keep-Alive\r\n"), "direct/direct/3body."],
    [rawPost("/direct/4", "body", "Host: b\r\n"), "node/direct/4."],
    [rawGet("/direct/5"), "direct/direct/5."],
  ] as const) {
    socket.write(request);
    await received(reply);
  }
});

test("a connection falls back to Node's HTTP server for a request whose body arrives in pieces, but not for the next request", async (t) => {
  const served = await startServer(t);
  const { socket, received } = await connectClient(served);
  const request = rawPost("/direct/pieces", "x".repeat(100_000));
  socket.setNoDelay(true);
  for (const at of [0, 40_000, 80_000]) {
    socket.write(request.slice(at, at + 40_000));
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  await received("node/direct/pieces.");
  socket.write(rawGet("/direct/next"));
  await received("direct/direct/next.");
});

test("once the fast HTTP parser meets a request that it cannot parse, Node's HTTP server handles the rest of that connection", async (t) => {
  const chunked =
    "POST /direct/a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n";
  const cut = rawGet("/direct/a");
  for (const pieces of [
    [rawGet("/direct/b") + rawGet("/direct/a")],
    [chunked],
    [cut.slice(0, 20), cut.slice(20)],
  ]) {
    const served = await startServer(t);
    const { socket, received } = await connectClient(served);
    socket.setNoDelay(true);
    for (const piece of pieces) {
      socket.write(piece);
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    await received("node/direct/a.");
    socket.write(rawGet("/direct/c"));
    await received("node/direct/c.");
    assert.ok(served.log.every((line) => line.startsWith("node ")));
  }
});

test("pipelined requests are answered in order", async (t) => {
  const served = await startServer(t);
  const { socket, text, received } = await connectClient(served);
  socket.write(rawGet("/direct/later"));
  await until("the request waits", () => served.answer !== undefined);
  socket.write(rawGet("/other") + rawGet("/direct/6"));
  await new Promise((resolve) => setTimeout(resolve, 20));
  assert.equal(served.log.at(-1), "direct /direct/later");
  served.answer?.();
  await received("node/direct/6.");
  assert.match(text(), /direct\/direct\/later\.HTTP.*node\/other\.HTTP.*node\/direct\/6\.$/s);
});

test("a client that half-closes still gets its reply before the connection closes", async (t) => {
  const served = await startServer(t);
  const { socket, text } = await connectClient(served);
  const ended = once(socket, "end");
  socket.end(rawGet("/direct/later"));
  await until("the request waits", () => served.answer !== undefined);
  await new Promise((resolve) => setTimeout(resolve, 20));
  served.answer?.();
  await ended;
  assert.match(text(), /direct\/direct\/later\.$/);
});

test("a client that pipelines requests and half-closes gets all replies before the connection closes", async (t) => {
  for (const [more, last] of [
    [rawGet("/other"), "node/other."],
    [rawGet("/other") + rawGet("/direct/7"), "node/direct/7."],
    [rawGet("/direct/8"), "direct/direct/8."],
  ] as const) {
    const served = await startServer(t);
    const { socket, text } = await connectClient(served);
    const ended = once(socket, "end");
    socket.write(rawGet("/direct/later"));
    await until("the request waits", () => served.answer !== undefined);
    socket.end(more);
    await new Promise((resolve) => setTimeout(resolve, 20));
    served.answer?.();
    await ended;
    assert.ok(text().includes("direct/direct/later.") && text().endsWith(last), text());
  }
});

test("draining the server closes idle connections, but not one that is waiting for a reply", async (t) => {
  const served = await startServer(t);
  const [waiting, idle] = [await connectClient(served), await connectClient(served)];
  waiting.socket.write(rawGet("/direct/later"));
  await until("the request waits", () => served.answer !== undefined);
  const closed = once(idle.socket, "end");
  served.server.drain();
  await closed;
  served.answer?.();
  await waiting.received("direct/direct/later.");
});

test("draining the server does not cut off a large reply that the client has not read yet", async (t) => {
  const served = await startServer(t);
  const [reading, idle] = [await connectClient(served), await connectClient(served)];
  reading.socket.pause();
  reading.socket.write(rawGet("/direct/large"));
  await until("the request is answered", () => served.log.at(-1) === "direct /direct/large");
  const closed = once(idle.socket, "end");
  served.server.drain();
  await closed;
  const ended = once(reading.socket, "end");
  reading.socket.resume().end();
  await ended;
  assert.ok(reading.text().endsWith(`${largeText}direct/direct/large.`));
});

test("sending a reply after the client has reset the connection does not throw", async (t) => {
  const served = await startServer(t);
  const { socket } = await connectClient(served);
  socket.write(rawGet("/direct/later"));
  await until("the request waits", () => served.answer !== undefined);
  socket.resetAndDestroy();
  await until("the connection is closed", () => served.server.connections.open === 0);
  served.answer?.();
});

test("pipelined requests are answered in order, even if a fast request follows a slow one", async (t) => {
  const served = await startServer(t);
  const { socket, text, received } = await connectClient(served);
  socket.write(rawGet("/later"));
  await until("the request waits", () => served.answer !== undefined);
  socket.write(rawGet("/direct/9"));
  await until("both were read", () => served.log.length === 3);
  served.answer?.();
  await received("node/direct/9.");
  assert.match(text(), /node\/later\.HTTP.*node\/direct\/9\.$/s);
});

test("requests pipelined after a request that closes the connection are not executed", async (t) => {
  const served = await startServer(t);
  const { socket, text } = await connectClient(served);
  socket.write(rawGet("/last/later") + rawGet("/other"));
  await until("the request waits", () => served.answer !== undefined);
  served.answer?.();
  await once(socket, "end");
  assert.match(text(), /Connection: close\r\n.*node\/last\/later\.$/s);
  assert.deepEqual(served.log, ["node /first", "node /last/later"]);
});

test("a request that arrives while the server drains is answered, and then its connection is closed", async (t) => {
  const served = await startServer(t);
  const { socket, text, received } = await connectClient(served);
  socket.write(rawGet("/direct/later"));
  await until("the request waits", () => served.answer !== undefined);
  served.server.drain();
  served.answer?.();
  await received("direct/direct/later.");
  socket.write(rawGet("/direct/10"));
  await once(socket, "end");
  assert.match(text(), /Connection: close\r\n.*node\/direct\/10\.$/s);
});

longTest(
  "the server stops reading from a client that does not read its replies, and delivers every reply once the client reads again",
  async (t) => {
    const served = await startServer(t);
    const { socket, text } = await connectClient(served);
    socket.pause().write(rawGet("/large"));
    await until("the request is answered", () => served.log.length === 2);
    const requests = 3_000;
    socket.end(rawPost("/other", "x".repeat(10_000)).repeat(requests));
    await new Promise((resolve) => setTimeout(resolve, 500));
    // Node stops reading requests once the unsent replies reach 64 KiB, which is after about 500 requests.
    assert.ok(served.log.length < requests / 2, `${served.log.length} requests were executed`);
    assert.ok(socket.writableLength > 0, "the server has read all requests into its memory");
    await once(socket.resume(), "end");
    assert.equal(text().split("node/other.").length - 1, requests);
  },
);

const shortTimeouts = { headersTimeoutMs: 300, requestTimeoutMs: 600 };

for (const [what, begun, limitMs] of [
  ["head", "GET /direct HTTP/1.1\r\nX: ", shortTimeouts.headersTimeoutMs],
  ["body", rawPost("/direct", "x".repeat(100_000)).slice(0, 100), shortTimeouts.requestTimeoutMs],
] as const) {
  test(`a request whose ${what} arrives too slowly is refused with 408, after the replies to earlier requests`, async (t) => {
    const served = await startServer(t, shortTimeouts);
    const { socket, text } = await connectClient(served);
    socket.write(rawGet("/later"));
    await until("the request waits", () => served.answer !== undefined);
    const startedMs = performance.now();
    socket.write(begun);
    const trickle = setInterval(() => socket.write("x"), 50);
    t.after(() => clearInterval(trickle));
    setTimeout(() => served.answer?.(), 400);
    await once(socket, "end");
    assert.ok(performance.now() - startedMs >= limitMs);
    assert.match(text(), /node\/later\.HTTP\/1\.1 408 /);
  });
}

test("the timeouts for receiving a request do not close idle connections or connections that wait for a slow reply", async (t) => {
  const served = await startServer(t, shortTimeouts);
  const [idle, waiting] = [await connectClient(served), await connectClient(served)];
  idle.socket.write("\r\n");
  waiting.socket.write(rawGet("/later"));
  await once(connect(served.port, "127.0.0.1").resume(), "end");
  await new Promise((resolve) => setTimeout(resolve, shortTimeouts.requestTimeoutMs));
  served.answer?.();
  for (const { socket, received } of [idle, waiting]) {
    socket.write(rawGet("/other"));
    await received("node/other.");
  }
});

test("a connection without traffic is closed on timeout, whether it is idle or waits for a reply", async (t) => {
  const served = await startServer(t, { keepAliveMs: 1, connectionTimeoutMs: 500 });
  const [idle, waiting] = [await connectClient(served), await connectClient(served)];
  idle.socket.write(rawGet("/direct/11"));
  waiting.socket.write(rawGet("/later"));
  await Promise.all([once(idle.socket, "end"), once(waiting.socket, "end")]);
  assert.ok(idle.text().endsWith("direct/direct/11.") && waiting.text().endsWith("node/first."));
});

fullTest("by default, an unused connection is closed after 10 s, and an idle one after 65 s", async (t) => {
  const served = await startServer(t);
  const idle = await connectClient(served, "/direct/first");
  const startedMs = performance.now();
  const secondsUntilEnd = async (socket: Socket) => {
    await once(socket, "end");
    return (performance.now() - startedMs) / 1_000;
  };
  const unused = connect(served.port, "127.0.0.1").resume();
  const [unusedSeconds, idleSeconds] = await Promise.all([
    secondsUntilEnd(unused),
    secondsUntilEnd(idle.socket),
  ]);
  assert.ok(unusedSeconds >= 9.9 && unusedSeconds < 30, `${unusedSeconds}`);
  assert.ok(idleSeconds >= 65 && idleSeconds < 90, `${idleSeconds}`);
});

test("the keep-alive timeout closes a connection only after its pending request has been answered", async (t) => {
  const served = await startServer(t, { keepAliveMs: 1 });
  const waiting = await connectClient(served, "/direct/first");
  waiting.socket.write(rawGet("/direct/later"));
  await until("the request waits", () => served.answer !== undefined);
  await once((await connectClient(served, "/direct/idle")).socket, "end");
  served.answer?.();
  await waiting.received("direct/direct/later.");
  await once(waiting.socket, "end");
});

test("a connection beyond the connection limit gets 503, and a new one is accepted once another closes", async (t) => {
  const served = await startServer(t, { connections: 1 });
  const { socket } = await connectClient(served);
  const refusal = await sendRaw(served.port, rawGet("/direct/12") + rawGet("/other"));
  assert.deepEqual(refusal.match(/^HTTP\/1\.1 \d+/gm), ["HTTP/1.1 503"]);
  assert.deepEqual(served.log, ["node /first"]);
  socket.end();
  await until("the connection is closed", () => served.server.connections.open === 0);
  await connectClient(served);
});

for (const first of ["/first", "/direct/first"]) {
  test(`after a request with "Connection: close", further requests on that connection are ignored (the connection began with: ${first})`, async (t) => {
    const served = await startServer(t);
    const { socket, text } = await connectClient(served, first);
    socket.write(rawPost("/direct/later", "", "Connection: close\r\n"));
    await until("the request waits", () => served.answer !== undefined);
    socket.write(rawGet("/other"));
    await new Promise((resolve) => setTimeout(resolve, 20));
    served.answer?.();
    await once(socket, "end");
    assert.match(text(), /Connection: close\r\n\r\ndirect\/direct\/later\.$/);
    assert.equal(served.log.at(-1), "direct /direct/later");
  });
}

test("an idle HTTP connection is closed on client disconnect, timeout or shutdown, even if Node's HTTP server never handled it", async (t) => {
  const [served, impatient] = [
    await startServer(t, shortTimeouts),
    await startServer(t, { ...shortTimeouts, keepAliveMs: 1 }),
  ];
  const silent = await connectClient(impatient, "/direct/silent");
  const [ending, idle] = [
    await connectClient(served, "/direct/ending"),
    await connectClient(served, "/direct/idle"),
  ];
  await Promise.all([once(ending.socket.end(), "end"), once(silent.socket, "end")]);
  assert.equal(idle.socket.readableEnded, false);
  served.server.drain();
  await once(idle.socket, "end");
  assert.ok([...served.log, ...impatient.log].every((line) => line.startsWith("direct ")));
  for (const { text } of [silent, ending, idle]) assert.doesNotMatch(text(), / 408 /);
});

test("requests that follow a closing reply cause no reset, which could destroy that reply", async (t) => {
  t.mock.property(httpLimits as { lingerMs: number }, "lingerMs", 60_000);
  const served = await startServer(t);
  const { socket } = await connectClient(served, "/last");
  await until("the server's half-close", () => socket.readableEnded);
  // `once` rejects if a write fails. This one is too large to end before a reset arrives.
  await once(socket.end(rawPost("/pipelined", largeText)), "close");
  assert.deepEqual(served.log, ["node /last"]);
});

test("connections that time out together are rejected over several turns of the event loop", async (t) => {
  let [nowMs, turn] = [0, 0];
  const handlers = { answer: () => assert.fail(), now: () => nowMs };
  const { port, requests } = await openTestListener(t, handlers, { headersTimeoutMs: 500 });
  const sockets = Array.from({ length: 100 }, () => connect(port, "127.0.0.1"));
  for (const socket of sockets) socket.write("GET /");
  await until("all requests to begin", () => requests() === sockets.length);
  const turns = sockets.map(async (socket) => {
    assert.match(String(await once(socket, "data")), /^HTTP\/1.1 408/);
    setImmediate(() => turn++);
    return turn;
  });
  nowMs = 501;
  assert.ok(new Set(await Promise.all(turns)).size > 2);
});
