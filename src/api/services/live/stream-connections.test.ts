import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { describe, type TestContext, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { until } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { openTestListener } from "../../../processes/frontend/test-support/listener.test-support.ts";
import type { Caller } from "../../http/request/caller.ts";
import { NodeHttpContext } from "../../http/request/http-context.ts";
import { httpLimits } from "../../http/request/limits.ts";
import { createMetrics } from "../../http/request/metrics.ts";
import { liveLimits } from "./limits.ts";
import { encodeEvent, type StreamConnection, StreamConnections } from "./stream-connections.ts";

const rawRequest = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

/** Connects one client to a live stream, and sends it the first event. The test controls the clock. */
async function connectOneClient(t: TestContext) {
  let nowMs = 0;
  const now = (): number => nowMs;
  const pages = new StreamConnections(now);
  const source = { event: encodeEvent("first") };
  const caller = {
    actor: undefined,
    expiresMs: Number.POSITIVE_INFINITY,
    lacks: () => undefined,
  } satisfies Caller;
  const added = Promise.withResolvers<StreamConnection>();
  const { port } = await openTestListener(t, {
    answer(incoming, response) {
      response.setHeader("Connection", "close");
      const http = new NodeHttpContext(incoming, response, { metrics: createMetrics([], []), now });
      http.caller = caller;
      added.resolve(pages.add(http, source, () => undefined));
    },
  });
  const socket = connect(port, "127.0.0.1").on("error", () => undefined);
  t.after(() => socket.destroy());
  let tail = "";
  socket.on("data", (chunk: Buffer) => {
    tail = (tail + chunk.toString("latin1", Math.max(0, chunk.length - 100))).slice(-100);
  });
  socket.write(rawRequest);
  const page = await added.promise;
  /** Waits for a chunk that ends with `text`. */
  const received = (text: string) => until(text, () => tail.endsWith(`${text}\r\n`));
  pages.begin(page, []);
  await received("data: first\n\n");
  const publish = async (event: Uint8Array): Promise<void> => {
    source.event = event;
    pages.scheduleWrite(page);
    await setImmediate();
    await setImmediate();
  };
  return {
    ...{ pages, socket, caller, received, publish },
    response: page.http.response,
    pass(ms: number): void {
      nowMs += ms;
      pages.tick(nowMs);
    },
    /** Stops the client's reading, and publishes an event larger than the operating system's socket buffers. */
    async block(): Promise<void> {
      socket.pause();
      await publish(new Uint8Array(32 * 1024 * 1024));
    },
  };
}

describe("a browser's connection to a live stock stream", { concurrency: true }, () => {
  test("a stream's client receives an SSE comment as a heartbeat after a period without events", async (t) => {
    const { pass, received } = await connectOneClient(t);
    pass(liveLimits.heartbeatMs);
    await received("data: first\n\n\r\n3\r\n:\n\n");
  });

  test("a client that reads its stream slowly skips intermediate events and gets the newest one", async (t) => {
    const { response, socket, pass, received, publish, block } = await connectOneClient(t);
    await block();
    for (const text of ["skipped", "newest"]) await publish(encodeEvent(text));
    socket.resume();
    await until("the write to end", () => response.writableLength === 0);
    pass(liveLimits.checkMs);
    await received("\0\r\ne\r\ndata: newest\n\n");
  });

  test("a client that stops reading its stream is disconnected after a timeout", async (t) => {
    const { pages, pass, block } = await connectOneClient(t);
    await block();
    pass(httpLimits.unreadReplyMs - liveLimits.checkMs);
    assert.equal(pages.size, 1);
    pass(liveLimits.checkMs);
    assert.deepEqual([pages.size, pages.counts.dropped], [0, 1]);
  });

  test("a stream's connection is closed when the client's token expires", async (t) => {
    const { socket, caller, pass } = await connectOneClient(t);
    caller.expiresMs = Date.now();
    pass(liveLimits.checkMs);
    await once(socket, "close");
  });

  test("a stream's connection is closed if the client sends another request on it", async (t) => {
    const { pages, socket } = await connectOneClient(t);
    socket.write(rawRequest);
    await until("the page to be closed", () => pages.size === 0);
  });
});
