/** Tests the limits on request bodies: nesting depth, the number held at once, and timeouts. */
import assert from "node:assert/strict";
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { connect, type Socket } from "node:net";
import { test } from "node:test";
import * as fc from "fast-check";
import { requestLimits } from "../../../market/values/request-limits.ts";
import {
  startWorldForTest,
  statusAndReason,
  until,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { openTestListener } from "../../../processes/frontend/test-support/listener.test-support.ts";
import { NodeHttpContext } from "./http-context.ts";
import { readJson } from "./json-body.ts";
import { JsonNestingChecker } from "./json-nesting.ts";
import { LargeBodyQueue } from "./large-body-queue.ts";
import { httpLimits } from "./limits.ts";
import { createMetrics } from "./metrics.ts";

const exceedsNestingDepth = (text: Uint8Array, most: number): boolean =>
  new JsonNestingChecker(most).exceedsLimit(text);
const utf8Bytes = (text: string): Uint8Array => Buffer.from(text);

function nestingDepth(value: unknown): number {
  if (typeof value !== "object" || value === null) return 0;
  return 1 + Math.max(0, ...Object.values(value).map(nestingDepth));
}

test("the measured JSON nesting depth ignores brackets inside strings", async () => {
  const texts = fc.string({ unit: fc.constantFrom(...'[]{}"\\,: aé') });
  const values = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 6 },
      texts,
      fc.nat(),
      fc.array(tie("value"), { maxLength: 3 }),
      fc.dictionary(texts, tie("value"), { maxKeys: 3 }),
    ),
  })).value;
  await fc.assert(
    fc.property(values, fc.integer({ min: 1, max: 9 }), (value, piece) => {
      const json = utf8Bytes(JSON.stringify(value));
      const depth = nestingDepth(value);
      for (const most of [depth, depth - 1]) {
        const inPieces = new JsonNestingChecker(most);
        let isDeeper = false;
        for (let end = piece; !isDeeper && end < json.length + piece; end += piece) {
          isDeeper = inPieces.exceedsLimit(json.subarray(0, end));
        }
        assert.equal(isDeeper, most < depth);
        assert.equal(exceedsNestingDepth(json, most), most < depth);
      }
    }),
  );
});

test("JSON brackets that are opened but never closed still count towards the limit on nesting depth", () => {
  assert.equal(exceedsNestingDepth(utf8Bytes("[".repeat(33)), 32), true);
  assert.equal(exceedsNestingDepth(utf8Bytes('{"a":'.repeat(33)), 32), true);
  assert.equal(exceedsNestingDepth(utf8Bytes("[]".repeat(1_000)), 32), false);
});

const nextEventLoopTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test("large request bodies are handled one at a time, and refused when their queue is full", async () => {
  const bodies = new LargeBodyQueue();
  const begun: number[] = [];
  const answers: (() => void)[] = [];
  const arrive = (number: number): boolean =>
    bodies.enqueue({
      bytes: number,
      startedMs: 0,
      read: () => {
        begun.push(number);
        return new Promise((resolve) => answers.push(resolve));
      },
    });
  const taken = Array.from({ length: 20 }, (_, number) => arrive(number));
  assert.deepEqual(begun, [0]);
  assert.deepEqual(taken.indexOf(false), 17, "one is read and sixteen wait");
  answers.shift()?.();
  await nextEventLoopTurn();
  await nextEventLoopTurn();
  assert.deepEqual(begun, [0, 1]);
  assert.equal(arrive(20), true);
});

test("once partly received bodies reach their memory limit, large bodies are refused and small ones accepted", async (t) => {
  const world = await startWorldForTest(t);
  const heldBytes = (): unknown =>
    world.frontend.metrics?.().find(({ name }) => name === "bazaar_partial_body_bytes")?.value;
  const placeLarge = async () => {
    const body = JSON.stringify({ orders: [{ name: "Nothing", quantity: 1 }] }) + " ".repeat(500_000);
    return statusAndReason(await world.post("/orders/batch", body));
  };

  const { bodyBytes } = requestLimits;
  const head = `POST /orders/batch HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: ${bodyBytes}\r\n\r\n`;
  const unfinished = Buffer.alloc(bodyBytes - 1, " ");
  // Together, these incomplete bodies use up `partialBodyBytes`, so another large body is refused.
  const sockets = Array.from({ length: Math.floor(httpLimits.partialBodyBytes / unfinished.length) }, () =>
    connect(world.port, "127.0.0.1"),
  );
  t.after(() => {
    for (const socket of sockets) socket.destroy();
  });
  for (const socket of sockets) {
    socket.write(head);
    socket.write(unfinished);
  }
  await until("all to have come", () => heldBytes() === sockets.length * unfinished.length);

  assert.deepEqual(await placeLarge(), [429, "too-many-requests"]);
  assert.equal((await world.post("/orders", { name: "FishCo", quantity: 1 })).status, 200);

  for (const socket of sockets) socket.destroy();
  await until("all to be forgotten", () => heldBytes() === 0);
  assert.deepEqual(await placeLarge(), [200, undefined]);
});

const orderBody = '{"name":"FishCo","quantity":1}';
const orderRequestHead = `POST /orders HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: ${orderBody.length}\r\n\r\n`;

/**
 * Resolves to everything that the socket received, once it closes. Writes `more` to the socket as soon as the first
 * bytes arrive.
 */
async function readUntilClosed(socket: Socket, more: string): Promise<string> {
  let answer = "";
  socket.on("data", (chunk) => {
    if (answer === "") socket.write(more);
    answer += chunk;
  });
  await once(socket, "close");
  return answer;
}

test("an order that is sent after the connection's 408 timeout reply is not placed", async (t) => {
  // Shorten the timeouts only while this test's front-end is created.
  const usual = { ...httpLimits };
  Object.assign(httpLimits, { headersTimeoutMs: 100, requestTimeoutMs: 100 });
  const world = await startWorldForTest(t);
  Object.assign(httpLimits, usual);
  const answer = await readUntilClosed(connect(world.port, "127.0.0.1"), orderRequestHead + orderBody);
  assert.match(answer, /^HTTP\/1\.1 408 /);
  assert.match(answer, /\r\nConnection: close\r\n/);
  assert.equal(answer.match(/HTTP\/1\.1/g)?.length, 1, "one reply");
  assert.equal(world.market.orders.length, 0);
});

test("a body that is completed after its request timed out is ignored", async (t) => {
  const host = { metrics: createMetrics([], []), now: () => performance.now() };
  const timeouts = { headersTimeoutMs: 100, requestTimeoutMs: 100 };
  let read = 0;
  const requests: string[] = [];
  const answer = (request: IncomingMessage, response: ServerResponse): void => {
    requests.push(`${request.method} ${request.url}`);
    readJson(new NodeHttpContext(request, response, host), () => read++);
  };
  const { port } = await openTestListener(t, { answer }, timeouts);
  const socket = connect(port, "127.0.0.1");
  socket.write(orderRequestHead + orderBody.slice(0, 9));
  assert.match(await readUntilClosed(socket, orderBody.slice(9)), /^HTTP\/1\.1 408 /);
  assert.deepEqual([requests, read], [["POST /orders"], 0]);
});
