import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { describe, type TestContext, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { until } from "../../../processes/frontend/testing/fake-world.test-support.ts";
import { listenerFor } from "../../../processes/frontend/testing/listener.test-support.ts";
import type { Caller } from "../../http/request/caller.ts";
import { NodeHttpContext } from "../../http/request/http-context.ts";
import { httpLimits } from "../../http/request/limits.ts";
import { createMetrics } from "../../http/request/metrics.ts";
import { liveLimits } from "./limits.ts";
import { eventOf, OpenPages, type Page } from "./open-pages.ts";

const request = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";

/** Opens one page, and sends its first event. The test controls the clock. */
async function onePage(t: TestContext) {
  let nowMs = 0;
  const now = (): number => nowMs;
  const pages = new OpenPages(now);
  const source = { event: eventOf("first") };
  const caller = {
    actor: undefined,
    expiresMs: Number.POSITIVE_INFINITY,
    lacks: () => undefined,
  } satisfies Caller;
  const added = Promise.withResolvers<Page>();
  const { port } = await listenerFor(t, {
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
  socket.write(request);
  const page = await added.promise;
  /** Waits for a chunk that ends with `text`. */
  const received = (text: string) => until(text, () => tail.endsWith(`${text}\r\n`));
  pages.begin(page, []);
  await received("data: first\n\n");
  const publish = async (event: Uint8Array): Promise<void> => {
    source.event = event;
    pages.update(page);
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
    /** Stops reading, and publishes more than the operating system's buffers take. */
    async block(): Promise<void> {
      socket.pause();
      await publish(new Uint8Array(32 * 1024 * 1024));
    },
  };
}

describe("an open page", { concurrency: true }, () => {
  test("receives a heartbeat comment after a period without events", async (t) => {
    const { pass, received } = await onePage(t);
    pass(liveLimits.heartbeatMs);
    await received("data: first\n\n\r\n3\r\n:\n\n");
  });

  test("that reads slowly skips to the newest event", async (t) => {
    const { response, socket, pass, received, publish, block } = await onePage(t);
    await block();
    for (const text of ["skipped", "newest"]) await publish(eventOf(text));
    socket.resume();
    await until("the write to end", () => response.writableLength === 0);
    pass(liveLimits.checkMs);
    await received("\0\r\ne\r\ndata: newest\n\n");
  });

  test("that does not read is closed", async (t) => {
    const { pages, pass, block } = await onePage(t);
    await block();
    pass(httpLimits.unreadReplyMs - liveLimits.checkMs);
    assert.equal(pages.size, 1);
    pass(liveLimits.checkMs);
    assert.deepEqual([pages.size, pages.counts.dropped], [0, 1]);
  });

  test("is closed when its token expires", async (t) => {
    const { socket, caller, pass } = await onePage(t);
    caller.expiresMs = Date.now();
    pass(liveLimits.checkMs);
    await once(socket, "close");
  });

  test("is closed if it sends a further request", async (t) => {
    const { pages, socket } = await onePage(t);
    socket.write(request);
    await until("the page to be closed", () => pages.size === 0);
  });
});
